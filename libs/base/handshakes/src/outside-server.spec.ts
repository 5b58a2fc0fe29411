import { X509Certificate, getDiffieHellman, webcrypto } from 'node:crypto';
import { once } from 'node:events';
import { connect, createServer as createAcceptor } from 'node:net';
import type { AddressInfo, Server as Acceptor } from 'node:net';
import { connect as connectTls, createServer, TLSSocket } from 'node:tls';
import type { Server } from 'node:tls';
import { der } from '@coffer/kernel';
import { certify, constrainedChain, dearChain, ownCurveChain } from '@coffer/testing/certificates';
import { crowdLastRecord } from './crowded-server.fixture.ts';
import { connectToOutside, OutsideSocket } from './outside-server.ts';

const own = await certify('CN=a', { names: [{ type: 'dns', value: 'a.example' }] });

let server: Server;
/** Speaks something else than TLS at first. */
let acceptor: Acceptor | undefined;
let heard: Buffer;

async function serve(shown: object): Promise<void> {
  heard = Buffer.alloc(0);
  server = createServer(shown, (socket) => {
    socket.on('error', () => undefined);
    socket.on('data', (piece: Buffer) => (heard = Buffer.concat([heard, piece])));
    socket.end(Buffer.alloc(3_000_000, 'a'));
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
}

afterEach(() => {
  server.close();
  acceptor?.close();
});

function open(options: object): TLSSocket {
  const { address: host, port } = server.address() as { address: string; port: number };
  return connectToOutside({ servername: 'a.example', ...options, socket: connect({ host, port }) });
}

/** @returns how many bytes came, or why none did */
async function bytesFrom(socket: TLSSocket): Promise<number | string> {
  let bytes = 0;
  socket.on('data', (piece: Buffer) => (bytes += piece.length));
  const failure = await new Promise<Error | undefined>((resolve) => {
    socket.once('error', resolve).once('end', () => resolve(undefined));
  });
  socket.destroy();
  return failure?.message ?? bytes;
}

describe('a server outside', () => {
  it('may send what it likes after its handshake, and is judged by its certificate', async () => {
    await serve({ cert: own.certPem, key: own.keyPem });
    const trusted = open({ ca: own.certPem });
    trusted.write('question');
    expect(await bytesFrom(trusted)).toBe(3_000_000);
    expect(heard.toString()).toBe('question');
    expect(await bytesFrom(open({}))).toMatch(/self-signed/);
    expect(await bytesFrom(open({ ca: own.certPem, servername: 'b.example' }))).toMatch(/does not match/);
  });

  it.each(['TLSv1.2', 'TLSv1.3'])('has none checked with %s that take long', async (maxVersion) => {
    for (const [shown, reason] of [
      [ownCurveChain(2, false), /a key on a curve other than/],
      [dearChain(2), /an RSA key whose exponent/],
      [constrainedChain(10, 10), /an internationalized email address/],
    ] as const) {
      await serve({ ...shown, maxVersion });
      expect(await bytesFrom(open({ rejectUnauthorized: false }))).toMatch(reason);
      server.close();
    }
  });

  it('exchanges no keys by a prime that takes long', async () => {
    const length = { modulusLength: 2048, publicExponent: Buffer.of(1, 0, 1), hash: 'SHA-256' };
    const keys = await webcrypto.subtle.generateKey({ name: 'RSASSA-PKCS1-v1_5', ...length }, true, ['sign', 'verify']);
    const { certPem, keyPem } = await certify('CN=a', { issuer: own, keys });
    for (const [group, outcome] of [
      ['modp16', 3_000_000],
      ['modp17', 'a key exchange that is too expensive'],
    ] as const) {
      const parameters = der.sequence(der.integer(getDiffieHellman(group).getPrime()), der.integer(2));
      const lines = parameters.toString('base64').replace(/.{1,64}/g, '$&\n');
      const dhparam = `-----BEGIN DH PARAMETERS-----\n${lines}-----END DH PARAMETERS-----\n`;
      // Some builds of Node do not offer this suite by default.
      const ciphers = 'DHE-RSA-AES128-GCM-SHA256';
      await serve({ cert: certPem, key: keyPem, dhparam, ciphers, maxVersion: 'TLSv1.2' });
      expect(await bytesFrom(open({ rejectUnauthorized: false, ciphers }))).toBe(outcome);
      server.close();
    }
  });

  it('may greet before its handshake, as MySQL does', async () => {
    acceptor = createAcceptor((socket) => {
      socket.setTimeout(2000, () => socket.resetAndDestroy());
      socket.write('greeting');
      socket.once('data', () => {
        new TLSSocket(socket, { isServer: true, cert: own.certPem, key: own.keyPem }).end('secret');
        socket.write('go on');
      });
    });
    await once(acceptor.listen(0, '127.0.0.1'), 'listening');
    const { port } = acceptor.address() as AddressInfo;
    const plain = new OutsideSocket(connect(port, '127.0.0.1'), () => secure);
    expect(String((await once(plain, 'data'))[0])).toBe('greeting');
    plain.write('TLS, please');
    expect(String((await once(plain, 'data'))[0])).toBe('go on');
    const secure: TLSSocket = connectTls({ socket: plain, ca: own.certPem, servername: 'a.example' });
    expect(await bytesFrom(secure)).toBe('secret'.length);
  });

  it('may ask for another hello, and for a session that there was', async () => {
    await serve({ cert: own.certPem, key: own.keyPem, ecdhCurve: 'P-256' });
    const first = open({ ca: own.certPem, ecdhCurve: 'X25519:P-256' });
    const session = once(first, 'session').then(([session]) => session as Buffer);
    expect(await bytesFrom(first)).toBe(3_000_000);
    const second = open({ ca: own.certPem, ecdhCurve: 'X25519:P-256', session: await session });
    const reused = once(second, 'secureConnect').then(() => second.isSessionReused());
    expect(await bytesFrom(second)).toBe(3_000_000);
    expect(await reused).toBe(true);
  });

  it('has no second handshake on a connection', async () => {
    await serve({ cert: own.certPem, key: own.keyPem, maxVersion: 'TLSv1.2' });
    server.removeAllListeners('secureConnection');
    server.on('secureConnection', (socket) => {
      socket.on('error', () => undefined).renegotiate({}, () => undefined);
    });
    expect(await bytesFrom(open({ ca: own.certPem }))).toMatch(/renegotiation/);
  });

  it('has none in the record that ends the first either', async () => {
    const [, dear] = ownCurveChain(2, false).cert.split(/(?<=-----END CERTIFICATE-----\n)/);
    const shown = new X509Certificate(dear ?? '').raw;
    const crowded = createAcceptor((socket) => {
      crowdLastRecord(
        socket.on('error', () => undefined),
        own,
        [shown],
      ).catch(() => undefined);
    });
    await once(crowded.listen(0, '127.0.0.1'), 'listening');
    const { port } = crowded.address() as AddressInfo;
    const socket = connectToOutside({ ca: own.certPem, servername: 'a.example', socket: connect(port, '127.0.0.1') });
    expect(await bytesFrom(socket)).toMatch(/renegotiation/);
    crowded.close();
  });
});
