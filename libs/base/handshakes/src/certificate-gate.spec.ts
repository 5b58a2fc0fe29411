import { once } from 'node:events';
import { connect as connectPlain, createServer as createAcceptor } from 'node:net';
import type { AddressInfo, Server, Socket } from 'node:net';
import { connect, createServer } from 'node:tls';
import type { ConnectionOptions, TLSSocket, Server as TlsServer } from 'node:tls';
import { RecordWriter, recordHello } from '@coffer/testing';
import { certify, constrainedChain, dearChain, ownCurveChain } from '@coffer/testing/certificates';
import { CertificateGate } from './certificate-gate.ts';
import { CHEAP_CURVES } from './cheap-curves.ts';
import { EvenTurns } from './even-turns.ts';
import type { HandshakeTurns } from './handshakes.ts';
import { shownCertificates } from './shown-certificates.ts';

const root = await certify('CN=root', { authority: true });
const middle = await certify('CN=middle', { authority: true, issuer: root });
const client = await certify('CN=client', { issuer: middle });
const own = await certify('CN=server');
const shows = { cert: client.certPem + middle.certPem + root.certPem, key: client.keyPem };

let server: TlsServer;
let acceptor: Server;
let accepted: Socket[];

async function listen(requestCert: boolean, options = {}, turns: HandshakeTurns = new EvenTurns()): Promise<void> {
  const gate = new CertificateGate(turns, options);
  accepted = [];
  const asks = { requestCert, rejectUnauthorized: false, ca: [], ecdhCurve: CHEAP_CURVES };
  server = createServer({ cert: own.certPem, key: own.keyPem, ...asks });
  server.on('tlsClientError', (_, socket) => void socket.destroy());
  server.on('secureConnection', (secured) => secured.on('error', () => undefined).pipe(secured));
  gate.open(server, requestCert);
  acceptor = createAcceptor({ pauseOnConnect: true }, (socket) => {
    accepted.push(socket);
    gate.shakeHands(socket, server);
  });
  await once(acceptor.listen(0, '127.0.0.1'), 'listening');
}

afterEach(async () => {
  for (const socket of accepted) socket.destroy();
  acceptor.close();
  await once(acceptor, 'close');
});

const address = (): { readonly port: number; readonly host: string } => ({
  port: (acceptor.address() as AddressInfo).port,
  host: '127.0.0.1',
});

function open(options: ConnectionOptions = {}): TLSSocket {
  return connect({ ...address(), rejectUnauthorized: false, ...options }).on('error', () => undefined);
}

/** @returns what the server found, or undefined where it ended the connection */
async function meet(options: ConnectionOptions): Promise<TLSSocket | undefined> {
  const socket = open(options);
  const secured = once(server, 'secureConnection').then(([socket]) => socket as TLSSocket);
  socket.write('hello');
  const closed = new Promise<undefined>((resolve) => socket.once('close', () => resolve(undefined)));
  const found = await Promise.race([secured, closed]);
  if (found) expect(String(await once(socket, 'data'))).toBe('hello');
  return found;
}

const VERSIONS = ['TLSv1.2', 'TLSv1.3'] as const;

it.each([true, false])('holds a second hello until its turn (certificates requested: %s)', async (requestCert) => {
  const turns = new EvenTurns();
  const firstTurn = Promise.withResolvers<() => void>();
  let isFirst = true;
  await listen(requestCert, undefined, {
    waitForHandshake(from, go) {
      if (!isFirst) return turns.waitForHandshake(from, go);
      isFirst = false;
      firstTurn.resolve(go);
      return () => undefined;
    },
  });
  const met = meet({ ecdhCurve: 'P-521:P-256' });
  const go = await Promise.race([firstTurn.promise, met]);
  if (typeof go !== 'function') throw new Error('the handshake waited for no turn');
  go();
  expect(await met).toBeDefined();
});

describe('clients that are asked for certificates', () => {
  beforeEach(() => listen(true));

  it.each([
    ['TLS 1.2', { maxVersion: 'TLSv1.2' }],
    ['AES-128', { ciphers: 'TLS_AES_128_GCM_SHA256' }],
    ['AES-256', { ciphers: 'TLS_AES_256_GCM_SHA384' }],
    ['ChaCha20', { ciphers: 'TLS_CHACHA20_POLY1305_SHA256' }],
    ['a second hello', { ecdhCurve: 'P-521:P-256' }],
  ] as const)('show them with %s, or none', async (_, options) => {
    const secured = await meet({ ...shows, ...options });
    expect(secured && shownCertificates(secured).map(({ subject }) => subject)).toEqual([
      'CN=client',
      'CN=middle',
      'CN=root',
    ]);
    const without = await meet(options);
    expect(without && shownCertificates(without)).toEqual([]);
  });

  it('have one piece buffered at most', async () => expect((await meet({}))?.readableHighWaterMark).toBe(1));

  it('keep their addresses', async () => {
    for (const maxVersion of VERSIONS) {
      const secured = await meet({ maxVersion });
      const plain = accepted.at(-1);
      expect(secured?.remoteAddress).toBe('127.0.0.1');
      for (const name of ['remotePort', 'localAddress', 'localPort'] as const)
        expect(secured?.[name]).toBe(plain?.[name]);
    }
  });

  it('may send them in small pieces, and go on at once', async () => {
    for (const maxVersion of VERSIONS) {
      const socket = open({ ...shows, maxVersion });
      socket.setMaxSendFragment(512);
      const secured = once(server, 'secureConnection');
      const sent = Buffer.alloc(300_000, 'a');
      socket.end(sent);
      let heard = 0;
      socket.on('data', (piece: Buffer) => (heard += piece.length));
      await secured;
      await once(socket, 'end');
      expect(heard).toBe(sent.length);
    }
  });

  it.each(VERSIONS)('are turned away with %s where theirs take long to read or to check', async (maxVersion) => {
    for (const dear of [ownCurveChain(2, false), dearChain(2), constrainedChain(10, 10)]) {
      expect(await meet({ ...dear, maxVersion })).toBeUndefined();
    }
  });

  it('are turned away where they go on with anything but a handshake', async () => {
    const [hello, other] = [await recordHello(), await recordHello()];
    const junk = Buffer.concat([Buffer.of(23, 3, 3, 1, 0), Buffer.alloc(256)]);
    for (const next of [junk, Buffer.of(22, 3, 3, 0, 4, 25, 0, 0, 0), Buffer.of(22, 3, 3, 255, 255), other]) {
      const socket = connectPlain(address()).on('error', () => undefined);
      socket.write(hello);
      await once(socket, 'data');
      socket.resume().write(next);
      await once(socket, 'close');
    }
    expect(await meet(shows)).toBeDefined();
  });

  it('cannot send the hello of somebody whose handshake is under way', async () => {
    const hello = await recordHello();
    const [first, second] = [connectPlain(address()), connectPlain(address())];
    first.write(hello);
    await once(first, 'data');
    second
      .on('error', () => undefined)
      .resume()
      .write(hello);
    await once(second, 'close');
    expect(first.destroyed).toBe(false);
    first.destroy();
  });
});

describe('clients that are not asked for certificates', () => {
  beforeEach(() => listen(false));

  it.each(VERSIONS)('connect by %s with their addresses, and no key is logged', async (maxVersion) => {
    const secured = await meet({ ...shows, maxVersion });
    expect([secured?.remoteAddress, secured?.localPort]).toEqual(['127.0.0.1', address().port]);
    expect([server.listenerCount('keylog'), secured?.listenerCount('keylog')]).toEqual([0, 0]);
  });
});

describe('a server that batches reads', () => {
  it('reads all connections before it decrypts any', async () => {
    await listen(false);
    const order: string[] = [];
    const clients = [];
    for (let count = 0; count < 2; count++) {
      const securing = once(server, 'secureConnection') as Promise<[TLSSocket]>;
      const writer = await RecordWriter.open(address().port);
      clients.push({ writer, secured: (await securing)[0].on('data', () => order.push('decrypted')) });
    }
    for (const socket of accepted) socket.prependListener('data', () => order.push('read'));
    for (const { writer } of clients) writer.socket.write(writer.data('a'));
    await Promise.all(clients.map(({ secured }) => once(secured, 'data')));
    expect(order).toEqual(['read', 'read', 'decrypted', 'decrypted']);
  });

  it('stops reading a connection whose records pile up meanwhile', async () => {
    await listen(false);
    const [writer] = await Promise.all([RecordWriter.open(address().port), once(server, 'secureConnection')]);
    const [plain] = accepted as [Socket];
    for (const text of 'ab') plain.emit('data', writer.data(text));
    expect(plain.isPaused()).toBe(true);
    await once(plain, 'resume');
  });
});

describe.each([
  [true, false],
  [false, false],
  [true, true],
  [false, true],
])('clients of a server with requestCert=%s, batchesReads=%s', (requestCert, batchesReads) => {
  beforeEach(() => listen(requestCert, { batchesReads }));

  it.each([
    [1, 1],
    [200, 1],
    [100, 10_000],
  ])('deliver %i records of %i bytes that their end follows at once', async (count, bytes) => {
    const securing = once(server, 'secureConnection') as Promise<[TLSSocket]>;
    const writer = await RecordWriter.open(address().port);
    const [secured] = await securing;
    let heard = '';
    secured
      .unpipe()
      .on('data', (piece: Buffer) => (heard += String(piece)))
      .resume();
    const texts = Array.from({ length: count }, (_, at) => String(at % 10).repeat(bytes));
    writer.socket.end(Buffer.concat(texts.map((text) => writer.data(text))));
    await new Promise((resolve) => secured.once('close', resolve));
    expect(heard).toBe(texts.join(''));
  });

  it('are heard a few small records at a time, however many come at once', async () => {
    const securing = once(server, 'secureConnection') as Promise<[TLSSocket]>;
    const writer = await RecordWriter.open(address().port);
    let heard = 0;
    (await securing)[0].on('data', (piece: Buffer) => (heard += piece.length));
    const letters = 200;
    writer.socket.write(Buffer.concat(Array.from({ length: letters }, () => writer.data('a'))));
    let most = 0;
    for (let before = 0; heard < letters; before = heard) {
      await new Promise(setImmediate);
      most = Math.max(most, heard - before);
    }
    expect(most).toBeLessThanOrEqual(32);
  });

  it('are disconnected when they send key updates without data', async () => {
    const securing = once(server, 'secureConnection') as Promise<[TLSSocket]>;
    const writer = await RecordWriter.open(address().port);
    const [secured] = await securing;
    let heard = 0;
    secured.on('data', (piece: Buffer) => (heard += piece.length));
    const closed = new Promise((resolve) => secured.once('close', resolve));
    writer.socket.write(Buffer.concat([...Array.from({ length: 100 }, () => writer.newKeys()), writer.data('a')]));
    await closed;
    expect(heard).toBe(0);
  });
});
