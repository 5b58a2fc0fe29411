import { RecordWriter, recordHello, until } from '@coffer/testing';
import { execFileSync } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { connect } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { finished } from 'node:stream';
import { connect as connectTls } from 'node:tls';
import type { TLSSocket } from 'node:tls';
import type { IncomingMessage, ServerResponse } from 'node:http';
import { ResponseHeaders } from '../response/response-headers.ts';
import type { Serve } from '../limits/connection-gate.ts';
import { GET, tell, open, opened, talk } from './open-listener.fixture.ts';

describe('a listener', () => {
  it('adds its headers to what others answer, by the status, in place of theirs', async () => {
    const responseHeaders = new ResponseHeaders({ default: { 'x-a': 'all', etag: 'own' }, '404': { 'x-a': 'one' } });
    const answers: Record<string, Serve> = {
      '/plain': (_, response) => void response.setHeader('etag', 'theirs').setHeader('x-a', 'theirs').end(),
      '/table': (_, response) => void response.writeHead(404, { 'X-A': 'theirs', 'x-b': 'b' }).end(),
      '/list': (_, response) => void response.writeHead(404, 'Nope', ['X-A', 'theirs', 'x-b', 'b']).end(),
    };
    const port = await open({ responseHeaders }, tell, (message, response) =>
      answers[message.url ?? '']?.(message, response),
    );
    const told = async (path: string): Promise<readonly string[]> =>
      (await talk(port, [`GET ${path} HTTP/1.1\r\nHost: a\r\nConnection: close\r\n\r\n`]))
        .split('\r\n')
        .filter((line) => /^(HTTP|x-|etag)/i.test(line))
        .sort();
    expect(await told('/plain')).toEqual(['HTTP/1.1 200 OK', 'etag: own', 'x-a: all']);
    expect(await told('/table')).toEqual(['HTTP/1.1 404 Not Found', 'etag: own', 'x-a: one', 'x-b: b']);
    expect(await told('/list')).toEqual(['HTTP/1.1 404 Nope', 'etag: own', 'x-a: one', 'x-b: b']);
  });

  it('serves LIST and SCAN, several on one connection, and keeps what looks like them in bodies', async () => {
    const port = await open({}, (message, response) => {
      let body = '';
      message.on('data', (chunk: Buffer) => (body += chunk.toString()));
      finished(message, () => response.end(`<${String(message.method)} ${body}>`));
    });
    const heard = await talk(port, [
      'LIST /v1/a HTTP/1.1\r\nHost: x\r\n\r\nPOST /v1/b HTTP/1.1\r\nHost: x\r\nContent-Length: 6\r\n\r\nLIST /SCAN /v1/c HTTP/1.1\r\nHost: x\r\nConnection: close\r\n\r\n',
    ]);
    expect(heard.match(/<[^>]*>/g)).toEqual(['<LINK >', '<POST LIST />', '<BIND >']);
  });

  it('takes a LIST and a SCAN byte by byte', async () => {
    expect(await talk(await open(), [...GET.replace('GET', 'LIST')])).toContain('LINK 127.0.0.1');
    expect(await talk(await open(), [...GET.replace('GET', 'SCAN')])).toContain('BIND 127.0.0.1');
  });

  it.each(['LINK', 'BIND'])("does not take a client's own %s for a list, split or whole", async (method) => {
    const message = GET.replace('GET', method);
    for (const pieces of [[message], [...message]]) expect(await talk(await open(), pieces)).toContain('LOCK 127');
  });

  it('refuses two framings at once, folded headers and what is no HTTP, in the form of an API error', async () => {
    const port = await open();
    for (const bytes of [
      'POST /v1/x HTTP/1.1\r\nHost: x\r\nContent-Length: 3\r\nTransfer-Encoding: chunked\r\n\r\n0\r\n\r\nLIST /v1/y HTTP/1.1\r\n\r\n',
      'nonsense\r\n\r\n',
    ])
      expect(await talk(port, [bytes])).toMatch(
        /^HTTP\/1\.1 400 Bad Request\r\n[^]*\{"errors":\["malformed HTTP request"\]\}/,
      );
    expect(await talk(port, [`GET /v1/x HTTP/1.1\r\nHost: x\r\nA: ${'a'.repeat(70_000)}\r\n\r\n`])).toMatch(
      /^HTTP\/1\.1 431 /,
    );
  });

  it('ends a connection that goes on with a body that nobody reads', async () => {
    const socket = connect(await open(), '127.0.0.1');
    socket.write('POST /ui/ HTTP/1.1\r\nHost: a\r\nContent-Length: 1000000000000\r\n\r\n');
    const piece = Buffer.alloc(1 << 16);
    const more = (): void => {
      if (!socket.destroyed) socket.write(piece, () => setImmediate(more));
    };
    socket.once('data', more).on('error', () => undefined);
    await new Promise((resolve) => socket.once('close', resolve));
  });

  it('leaves other paths to the fallback, and tells browsers to come by TLS from then on', async () => {
    const heard = await talk(await open(), [GET.replace('/v1/', '/ui/')]);
    expect(heard).toContain('fallback');
    expect(heard).toMatch(/^strict-transport-security: max-age=31536000; includeSubDomains\r$/im);
  });

  it('tells clients to go elsewhere, and keeps connections that rest for the request that may be on its way', async () => {
    const port = await open({}, (_, response) => response.end('served'));
    const KEEP = 'GET /v1/x HTTP/1.1\r\nHost: x\r\n\r\n';
    let heard = '';
    const socket = connect({ port, host: '127.0.0.1', noDelay: true });
    socket.on('data', (chunk: Buffer) => (heard += chunk.toString('latin1')));
    const ended = new Promise<void>((resolve) => socket.on('close', () => resolve()));
    socket.write(KEEP);
    await until(() => heard.includes('served'));
    expect(heard).toMatch(/connection: keep-alive/i);
    let gone = false;
    const sentAway = opened[0]?.sendAway(10_000).then(() => (gone = true));
    await new Promise((next) => setTimeout(next, 20));
    expect([gone, socket.destroyed]).toEqual([false, false]);
    // still served, also on a new connection, and for the last time
    expect(await talk(port, [KEEP])).toMatch(/connection: close/i);
    socket.write(KEEP);
    await ended;
    await sentAway;
    expect(heard.split('served')[1]).toMatch(/connection: close/i);
  });

  it('tells a request that it was already serving, and waits only so long', async () => {
    let finish = (): void => undefined;
    const begun = Promise.withResolvers<void>();
    const port = await open({}, (_, response) => {
      finish = () => void response.writeHead(200, ['content-length', '2']).end('ok');
      begun.resolve();
    });
    const heard = talk(port, ['GET /v1/x HTTP/1.1\r\nHost: x\r\n\r\n']);
    await begun.promise;
    await opened[0]?.sendAway(10);
    finish();
    expect(await heard).toMatch(/connection: close[^]*ok$/i);
  });

  it('waits for answers as long as it is told to, be it for months', async () => {
    // Node ends a timer of more than 2^31 ms at once.
    const port = await open(
      {
        writeTimeoutMs: 2 ** 32,
        headerTimeoutMs: 2 ** 32,
        proxyProtocol: { behavior: 'use_always', authorizedAddrs: [] },
      },
      (_, response) => {
        setTimeout(() => response.end('late'), 50);
      },
    );
    const head = 'GET /v1/a HTTP/1.1\r\nHost: a\r\nConnection: close\r\n\r\n';
    expect(await talk(port, [head.slice(0, 10), head.slice(10)])).toContain('late');
  });

  it('has no patience with a head that trickles in, nor with a reader that does not read', async () => {
    const slow = await open({ headerTimeoutMs: 30 });
    expect(await talk(slow, ['GET /v1/x HTTP/1.1\r\nA: b\r\n'])).toMatch(/^HTTP\/1\.1 408 /);
    const port = await open({ writeTimeoutMs: 30 }, (_, response) => {
      response.write('begun');
    });
    expect(await talk(port, [GET])).toContain('begun');
  });

  it('lets a request finish before it closes, and ends one that takes longer than the grace', async () => {
    let finish = (): void => undefined;
    let begun = (): void => undefined;
    const handle = (_: IncomingMessage, response: ServerResponse): void => {
      finish = () => response.end('finished');
      begun();
    };
    for (const graceMs of [10_000, 20]) {
      const started = new Promise<void>((resolve) => (begun = resolve));
      const heard = talk(await open({}, handle), [GET]);
      await started;
      const closed = opened.splice(0)[0]?.close(graceMs);
      if (graceMs > 1000) finish();
      await closed;
      expect((await heard).includes('finished')).toBe(graceMs > 1000);
    }
  });
});

describe('a listener with TLS', () => {
  const folder = mkdtempSync(join(tmpdir(), 'gateway-'));
  const make = (name: string): { readonly key: Buffer; readonly cert: Buffer } => {
    const [key, cert] = [join(folder, `${name}.key`), join(folder, `${name}.crt`)];
    const request = ['-newkey', 'ec', '-pkeyopt', 'ec_paramgen_curve:P-256', '-nodes', '-subj', `/CN=${name}`];
    execFileSync('openssl', ['req', '-x509', ...request, '-days', '2', '-keyout', key, '-out', cert], {
      stdio: 'ignore',
    });
    return { key: readFileSync(key), cert: readFileSync(cert) };
  };
  const [first, second] = [make('first'), make('second')];
  afterAll(() => rmSync(folder, { recursive: true }));

  /** @param apart whether what comes before the handshake arrives on its own */
  async function talkTls(
    port: number,
    before?: Buffer,
    apart = false,
    request = GET,
  ): Promise<{ readonly heard: string; readonly name: unknown }> {
    const raw = connect({ port, host: '127.0.0.1', noDelay: true });

    if (before) raw.write(before);
    if (apart) await new Promise((next) => setTimeout(next, 20));
    return new Promise((resolve, reject) => {
      const socket = connectTls({ socket: raw, rejectUnauthorized: false }, () => socket.write(request));
      let heard = '';
      let name: unknown;
      socket.on('secureConnect', () => (name = socket.getPeerCertificate().subject.CN));
      socket.on('data', (chunk: Buffer) => (heard += chunk.toString()));
      socket.on('error', reject).on('close', () => resolve({ heard, name }));
    });
  }

  it('serves, and takes new certificates for new connections', async () => {
    const port = await open({ tls: first, reloadTls: () => second });
    expect(await talkTls(port)).toMatchObject({ name: 'first' });
    opened[0]?.reloadTls();
    expect(await talkTls(port)).toMatchObject({
      name: 'second',
      heard: expect.stringContaining('GET 127.0.0.1') as unknown,
    });
  });

  it('has no patience with a request whose head does not come to an end', async () => {
    const port = await open({ tls: first, headerTimeoutMs: 500 });
    const { heard } = await talkTls(port, undefined, false, GET.slice(0, -2));
    expect(heard).toMatch(/^HTTP\/1\.1 408 /);
  });

  it('tells a client that speaks HTTP what is wrong, and others nothing', async () => {
    const port = await open({ tls: first });
    expect(await talk(port, [GET])).toMatch(
      /^HTTP\/1\.0 400 Bad Request\r\n.*Client sent an HTTP request to an HTTPS server\.\n$/s,
    );
    expect(await talk(port, ['SSH-2.0-x\r\n'])).toBe('');
  });

  it("knows the client's address from a header before the handshake", async () => {
    const port = await open({ tls: first, proxyProtocol: { behavior: 'use_always', authorizedAddrs: [] } });
    const line = Buffer.from('PROXY TCP4 10.1.2.3 192.168.0.1 12345 443\r\n');
    for (const apart of [false, true])
      expect((await talkTls(port, line, apart)).heard).toContain('GET 10.1.2.3 12345;');
  });

  it('has as many connections as come, also from behind one proxy, and ends none whose handshake is over', async () => {
    const port = await open({
      tls: first,
      headerTimeoutMs: 300_000,
      proxyProtocol: { behavior: 'use_always', authorizedAddrs: [] },
    });
    const sockets = await Promise.all(
      Array.from({ length: 300 }, (_, at) => {
        const raw = connect({ port, host: '127.0.0.1' });
        raw.write(`PROXY TCP4 10.1.2.3 192.168.0.1 ${String(1000 + at)} 443\r\n`);
        return new Promise<TLSSocket>((resolve, reject) => {
          const socket = connectTls({ socket: raw, rejectUnauthorized: false }, () => resolve(socket));
          socket.on('error', reject);
        });
      }),
    );
    await new Promise((next) => setTimeout(next, 20));
    expect(sockets.filter(({ destroyed }) => destroyed)).toHaveLength(0);
    for (const socket of sockets) socket.destroy();
  });

  it('has few TLS 1.2 handshakes under way: the oldest gives way, and who goes on gets in', async () => {
    const port = await open({ tls: first });
    const hellos = await Promise.all(Array.from({ length: 300 }, () => recordHello('a', 'auto', 'TLSv1.2')));
    let closed = 0;
    const stalling = hellos.map((hello) => {
      const socket = connect({ port, host: '127.0.0.1' }, () => socket.write(hello));
      socket.on('error', () => undefined).on('close', () => closed++);
      return socket.resume();
    });
    for (let wait = 0; wait < 1000 && closed < 44; wait++) await new Promise((next) => setTimeout(next, 2));
    expect(closed).toBe(44);
    expect((await talkTls(port)).heard).toContain('GET 127.0.0.1');
    for (const socket of stalling) socket.destroy();
  });

  it('moves a burst of clients that prefer P-384 to a cheaper key exchange', async () => {
    const port = await open({ tls: first });
    const exchangeOf = async (): Promise<unknown> => {
      const socket = connectTls({ port, rejectUnauthorized: false, ecdhCurve: 'P-384:X25519' });
      await once(socket, 'secureConnect');
      const exchange = socket.getEphemeralKeyInfo();
      socket.destroy();
      return exchange;
    };
    const exchanges = await Promise.all(Array.from({ length: 40 }, exchangeOf));
    expect(exchanges).toEqual(Array(40).fill(expect.objectContaining({ name: 'X25519' })));
  });

  it('takes clients that know P-384 alone, and no key exchange by RSA', async () => {
    const port = await open({ tls: first });
    const shake = (options: object): Promise<string> =>
      new Promise((resolve) => {
        const socket = connectTls({ port, rejectUnauthorized: false, ...options }, () => {
          resolve('shaken');
          socket.destroy();
        });
        socket.once('error', () => resolve('refused'));
      });
    expect(await shake({ ecdhCurve: 'P-384' })).toBe('shaken');
    expect(await shake({ maxVersion: 'TLSv1.2' })).toBe('shaken');
    expect(await shake({ maxVersion: 'TLSv1.2', ciphers: 'AES128-GCM-SHA256' })).toBe('refused');
  });

  it('shakes hands once on a connection', async () => {
    const port = await open({ tls: first });
    const socket = connectTls({ port, rejectUnauthorized: false, maxVersion: 'TLSv1.2' });
    await new Promise((resolve) => socket.once('secureConnect', resolve));
    const closed = new Promise((resolve) => socket.on('error', () => undefined).on('close', resolve));
    let shaken = false;
    socket.renegotiate({}, (error) => (shaken = error === null));
    await closed;
    expect(shaken).toBe(false);
  });

  it('takes new keys now and then, and ends a connection with many records that bring no data', async () => {
    let served = 0;
    const port = await open({ tls: first }, (message, response) => {
      served += 1;
      tell(message, response);
    });
    const request = GET.replace('Connection: close\r\n', '');
    const ask = async (rounds: number, newKeys: number): Promise<number> => {
      served = 0;
      const writer = await RecordWriter.open(port);
      const closed = new Promise((resolve) => writer.socket.once('close', resolve));
      const round = (last: boolean): Buffer[] => [
        ...Array.from({ length: newKeys }, () => writer.newKeys()),
        writer.data(last ? GET : request),
      ];
      writer.socket.write(Buffer.concat(Array.from({ length: rounds }, (_, at) => round(at === rounds - 1)).flat()));
      await closed;
      return served;
    };
    expect(await ask(1, 50)).toBe(1);
    expect(await ask(200, 1)).toBe(200);
    expect(await ask(1, 100)).toBe(0);
    expect(await ask(50, 10)).toBeLessThan(10);
  });

  it('closes although a handshake is under way', async () => {
    const port = await open({ tls: first });
    const heard = talk(port, [Buffer.from([0x16, 0x03, 0x01])]);
    await new Promise((next) => setTimeout(next, 20));
    await opened.splice(0)[0]?.close(0);
    expect(await heard).toBe('');
  });
});
