import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { createServer } from 'node:http';
import type { RequestListener } from 'node:http';
import { createServer as createSecureServer, get as getSecure } from 'node:https';
import { connect, createServer as createTcpServer } from 'node:net';
import type { AddressInfo, LookupFunction, Server, Socket } from 'node:net';
import { createServer as createTlsServer } from 'node:tls';
import type { TLSSocket } from 'node:tls';
import { fixedProxy, proxyFromEnvironment, readBody, tlsClientOptions } from '@coffer/outbound';
import type { OutboundAgentOptions } from '@coffer/outbound';
import { freePort, relay } from '@coffer/testing';
import { TestAuthority, runProxy } from '@coffer/testing/databases';
import type { RunningProxy } from '@coffer/testing/databases';
import { httpClient } from './http-client.ts';
import type { HttpClientOptions } from './http-client.ts';
import { outsideAgent } from './outside-agents.ts';
import { readJson } from './read-json.ts';

const HOST = 'issuer.test';
const VARIABLES = ['HTTPS_PROXY', 'HTTP_PROXY', 'NO_PROXY', 'COFFER_PROXY_ALLOWED_HOSTS'];

let proxy: RunningProxy;
let ca: TestAuthority;
let caPem: string;
let [securePort, plainPort] = ['', ''];
const servers: Server[] = [];
const sockets: Socket[] = [];

const echo: RequestListener = ({ url, headers, socket }, response) =>
  response.end(JSON.stringify({ url, headers, sni: (socket as TLSSocket).servername }));

async function listen(server: Server): Promise<string> {
  servers.push(server.on('connection', (socket: Socket) => sockets.push(socket)).listen(0, '127.0.0.1'));
  await once(server, 'listening');
  return String((server.address() as AddressInfo).port);
}

function relayTo(front: Socket, port: number): void {
  const back = connect(port, '127.0.0.1');
  sockets.push(back);
  relay(front, back);
}

async function keyPair(host: string): Promise<{ cert: Buffer; key: Buffer }> {
  const { certFile, keyFile } = await ca.issue('server', host);
  return { cert: readFileSync(certFile), key: readFileSync(keyFile) };
}

function clientWith(env: Record<string, string>, options: HttpClientOptions = {}) {
  Object.assign(process.env, env);
  const client = httpClient({ caPem, ...options });
  for (const name of VARIABLES) delete process.env[name];
  return async (url: string) => readJson(await client.send({ url }), url);
}

/** The requests that the proxy logs during `work`. */
async function proxied(work: () => Promise<unknown>): Promise<readonly string[]> {
  const before = proxy.requests().length;
  await work();
  return proxy.requests().slice(before);
}

function getWith(options: OutboundAgentOptions): Promise<string> {
  const agent = outsideAgent('https:', { ...tlsClientOptions({ caPem }), ...options });
  return new Promise((resolve, reject) => {
    getSecure(`https://${HOST}:${securePort}/`, { agent }, (response) =>
      resolve(readBody(response, 10_000).then(String)),
    ).on('error', reject);
  });
}

beforeAll(async () => {
  for (const name of VARIABLES.flatMap((one) => [one, one.toLowerCase()])) delete process.env[name];
  proxy = await runProxy({ hosts: [HOST], credentials: { username: 'ann', password: 'pass-word' } });
  ca = await TestAuthority.intermediate();
  caPem = readFileSync(ca.caFile, 'utf8');
  securePort = await listen(createSecureServer(await keyPair(HOST), echo));
  plainPort = await listen(createServer(echo));
});

afterAll(async () => {
  for (const socket of sockets) socket.destroy();
  for (const server of servers) server.close();
  ca.remove();
  await proxy.program.remove();
});

describe('through a forward proxy', () => {
  it('tunnels HTTPS to a host that only the proxy resolves, and reuses the tunnel', async () => {
    const get = clientWith({ HTTPS_PROXY: proxy.url.replace('pass-word', 'pass%2Dword') });
    const requests = await proxied(async () => {
      const echoed = await get(`https://${HOST}:${securePort}/a`);
      expect(echoed).toMatchObject({ url: '/a', sni: HOST, headers: { 'user-agent': 'Coffer' } });
      expect(echoed['headers']).not.toHaveProperty('proxy-authorization');
      await get(`https://${HOST}:${securePort}/b`);
    });
    expect(requests).toEqual([`CONNECT ${HOST}:${securePort}`]);
  });

  it('sends plain HTTP with an absolute URL', async () => {
    const url = `http://${HOST}:${plainPort}/a?b=c`;
    const get = clientWith({ HTTP_PROXY: proxy.url });
    expect(await proxied(async () => expect(await get(url)).toMatchObject({ url: '/a?b=c' }))).toEqual([`GET ${url}`]);
  });

  it('still verifies the certificate', async () => {
    const get = clientWith({ HTTPS_PROXY: proxy.url }, { caPem: '' });
    await expect(get(`https://${HOST}:${securePort}/`)).rejects.toThrow('unable to get local issuer certificate');
  });

  it('names the proxy and its status, but not the password', async () => {
    const get = clientWith({ HTTPS_PROXY: proxy.url.replace('pass-word', 'wrong') });
    await expect(get(`https://${HOST}:${securePort}/`)).rejects.toThrow(
      /^issuer.test:\d+: proxy 127.0.0.1:\d+: CONNECT issuer.test:\d+ failed with status 40[17] [\w ]+$/,
    );
  });

  it('does not connect directly if the proxy is down or its address is malformed', async () => {
    const url = `https://${HOST}:${securePort}/`;
    const down = clientWith({ HTTPS_PROXY: `127.0.0.1:${String(await freePort())}` }, { retriesMax: 0 });
    await expect(down(url)).rejects.toThrow(/proxy 127.0.0.1:\d+: connect ECONNREFUSED/);
    await expect(clientWith({ HTTPS_PROXY: 'ftp://a:b@c' })(url)).rejects.toThrow(
      'invalid proxy address in HTTPS_PROXY',
    );
  });

  it('times out on a silent proxy, and closes the connection', async () => {
    const silent = createTcpServer((socket) => socket.resume());
    const get = clientWith({ HTTPS_PROXY: `127.0.0.1:${await listen(silent)}` }, { timeoutMs: 500 });
    const closed = once(silent, 'connection').then(([socket]) => once(socket as Socket, 'close'));
    await expect(get(`https://${HOST}/`)).rejects.toThrow('no response within 0.5 s');
    await closed;
  });

  it('connects to loopback directly', async () => {
    const get = clientWith({ HTTP_PROXY: proxy.url });
    expect(await proxied(() => get(`http://localhost:${plainPort}/`))).toEqual([]);
  });

  it('speaks TLS to an https:// proxy', async () => {
    const front = createTlsServer(await keyPair('127.0.0.1'), (socket) =>
      relayTo(socket, Number(new URL(proxy.url).port)),
    );
    const settings = fixedProxy(`https://ann:pass-word@127.0.0.1:${await listen(front)}`, 'the proxy');
    expect(await getWith({ proxy: settings, proxyCaPem: caPem })).toContain(`"sni":"${HOST}"`);
    await expect(getWith({ proxy: settings })).rejects.toThrow(
      /^proxy 127.0.0.1:\d+: unable to get local issuer certificate/,
    );
  });

  it('speaks SOCKS5, and leaves the name to the proxy', async () => {
    let asked = '';
    const socks = createTcpServer((socket) => {
      socket.once('data', () => {
        socket.write(Buffer.of(5, 0));
        socket.once('data', (request: Buffer) => {
          asked = request.subarray(5, -2).toString();
          socket.write(Buffer.of(5, 0, 0, 1, 0, 0, 0, 0, 0, 0));
          relayTo(socket, request.readUInt16BE(request.length - 2));
        });
      });
    });
    expect(await getWith({ proxy: fixedProxy(`socks5://127.0.0.1:${await listen(socks)}`, '') })).toContain(HOST);
    expect(asked).toBe(HOST);
  });
});

describe('the private-address check with a proxy', () => {
  const asked: (string | undefined)[] = [];
  let env: Record<string, string>;

  // A proxy that records requests and connects nowhere.
  beforeAll(async () => {
    const recorder = createServer((request, response) => {
      asked.push(request.url);
      response.writeHead(403).end();
    }).on('connect', (request, socket: Socket) => {
      asked.push(request.url);
      socket.end('HTTP/1.1 403 Forbidden\r\n\r\n');
    });
    const address = `127.0.0.1:${await listen(recorder)}`;
    env = { HTTPS_PROXY: address, HTTP_PROXY: address };
  });
  beforeEach(() => void asked.splice(0));

  it.each([`https://${HOST}`, `http://${HOST}`, 'https://10.1.2.3', 'http://10.1.2.3', 'https://[fd12::1]'])(
    'rejects %s without asking the proxy',
    async (url) => {
      await expect(clientWith(env, { publicBut: [] })(url)).rejects.toThrow('no public address was found');
      expect(asked).toEqual([]);
    },
  );

  it('asks a proxy at a private address for the checked address, not for the name', async () => {
    const lookup: LookupFunction = (_host, _options, done) => done(null, '2001:db8::7', 6);
    await expect(getWith({ proxy: proxyFromEnvironment(env), lookup })).rejects.toThrow('status 403');
    await expect(clientWith(env, { publicBut: [] })('http://192.0.2.7/')).rejects.toThrow('status 403');
    expect(asked).toEqual([`[2001:db8::7]:${securePort}`, '192.0.2.7:80']);
  });

  it('leaves the hosts of COFFER_PROXY_ALLOWED_HOSTS to the proxy, but not to a direct connection', async () => {
    const allowing = { HTTPS_PROXY: proxy.url, COFFER_PROXY_ALLOWED_HOSTS: `${HOST},localhost` };
    const get = clientWith(allowing, { publicBut: [] });
    expect(await get(`https://${HOST}:${securePort}/`)).toMatchObject({ sni: HOST });
    await expect(get(`https://localhost:${securePort}/`)).rejects.toThrow('no public address was found');
  });
});
