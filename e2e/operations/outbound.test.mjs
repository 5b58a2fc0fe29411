/** The server, the CLI and the agent behind a real forward proxy, and with an intermediate CA as the only trust anchor. */
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { createServer } from 'node:https';
import { connect, createServer as createTcpServer } from 'node:net';
import { pipeline } from 'node:stream';
import { after, before, describe, it } from 'node:test';
import { promisify } from 'node:util';
import { TestAuthority, runProxy } from '../../libs/testing/dist/databases/index.js';
import { Agents } from '../harness/agents.mjs';
import { Cluster, call, cleanEnvironment, must, startDevServer } from '../harness/cluster.mjs';
import { coffer, eventually, freePort, serverCommand } from '../harness/program.mjs';

const cleanups = [];
let proxy, ca, issuer, issuerFiles, coffersFiles, server, cluster;
const ports = {};

const pem = (file) => readFileSync(file, 'utf8');

/** An OpenID provider that rejects requests without a User-Agent, and has moved its keys. */
async function startIssuer() {
  const { publicKey } = await crypto.subtle.generateKey({ name: 'ECDSA', namedCurve: 'P-256' }, true, [
    'sign',
    'verify',
  ]);
  const keys = { keys: [await crypto.subtle.exportKey('jwk', publicKey)] };
  const tls = { cert: `${pem(issuerFiles.certFile)}\n${pem(ca.caFile)}`, key: pem(issuerFiles.keyFile) };
  const provider = createServer(tls, ({ url, headers }, response) => {
    if (!headers['user-agent']) response.writeHead(403).end();
    else if (url === '/moved') response.writeHead(302, { location: '/keys' }).end();
    else response.end(JSON.stringify(url === '/keys' ? keys : { issuer, jwks_uri: `${issuer}/keys` }));
  }).listen(0, '127.0.0.1');
  await once(provider, 'listening');
  cleanups.push(() => provider.close().closeAllConnections());
  return `https://issuer.test:${provider.address().port}`;
}

const listener = (port, { certFile, keyFile }, more = '') => `listener "tcp" {
  address = "127.0.0.1:${port}"
  tls_cert_file = "${certFile}"
  tls_key_file = "${keyFile}"
  ${more}
}\n`;
const mutualTls = () => `tls_require_and_verify_client_cert = true\ntls_client_ca_file = "${ca.caFile}"`;

before(async () => {
  const hosts = ['issuer.test', 'coffer.test', 'www.excluded.test'];
  proxy = await runProxy({ hosts, credentials: { username: 'ann', password: 'secret' } });
  ca = await TestAuthority.intermediate();
  cleanups.push(
    () => proxy.program.remove(),
    () => ca.remove(),
  );
  issuerFiles = await ca.issue('issuer', 'issuer.test');
  coffersFiles = await ca.issue('coffer', 'coffer.test');
  issuer = await startIssuer();
  for (const name of ['tls', 'mutual', 'agent']) ports[name] = await freePort();
  const env = [`https_proxy=${proxy.url}`, `HTTP_PROXY=${proxy.url}`, 'NO_PROXY=.excluded.test'];
  cluster = await Cluster.start({
    nodes: 1,
    command: ['env', ...env, ...serverCommand()],
    settings: listener(ports.tls, coffersFiles) + listener(ports.mutual, coffersFiles, mutualTls()),
  });
  cleanups.push(() => cluster.stop());
  server = { url: cluster.nodes[0].url, token: cluster.token };
  await must(server, 'POST', 'sys/auth/jwt', { type: 'jwt' });
});
after(async () => {
  for (const cleanup of cleanups.reverse()) await cleanup();
});

const write = (path, body) => call(server.url, 'POST', path, { token: server.token, body });

/** The requests that the proxy gets during `work`. */
async function proxied(work) {
  const before = proxy.requests().length;
  await work();
  return [...new Set(proxy.requests().slice(before))];
}

const cli = (env, ...args) =>
  promisify(execFile)(coffer, args, {
    env: { ...cleanEnvironment(), HOME: ca.folder, VAULT_TOKEN: server.token, ...env },
  });
const lookUp = (env) => cli(env, 'token', 'lookup');

describe('a server with HTTPS_PROXY', () => {
  for (const anchor of ['an intermediate CA', 'its own certificate'])
    it(`reaches an OIDC provider that only the proxy resolves, trusted by ${anchor}`, async () => {
      const trusted = pem(anchor === 'an intermediate CA' ? ca.caFile : issuerFiles.certFile);
      const config = { oidc_discovery_url: issuer, oidc_discovery_ca_pem: trusted };
      const requests = await proxied(() => must(server, 'POST', 'auth/jwt/config', config));
      assert.deepEqual(requests, [`CONNECT ${new URL(issuer).host}`]);
    });

  it('follows a jwks_url that redirects within its host', async () => {
    await must(server, 'POST', 'auth/jwt/config', { jwks_url: `${issuer}/moved`, jwks_ca_pem: pem(ca.caFile) });
  });

  it('does not use the proxy for the hosts of NO_PROXY', async () => {
    const requests = await proxied(async () => {
      const { status, body } = await write('auth/jwt/config', { jwks_url: 'https://www.excluded.test/keys' });
      assert.equal(status, 400);
      assert.match(body.errors[0], /ENOTFOUND|EAI_AGAIN/);
    });
    assert.deepEqual(requests, []);
  });

  it('keeps a guarded call from a private address that only the proxy resolves', async () => {
    await must(server, 'POST', 'sys/mounts/acme', { type: 'acme' });
    const account = { directory_url: `${issuer}/directory`, ca_bundle: pem(ca.caFile), terms_of_service_agreed: true };
    const requests = await proxied(async () => {
      const { body } = await write('acme/accounts/own', account);
      assert.match(body.errors[0], /no public address was found for issuer.test/);
    });
    assert.deepEqual(requests, []);
  });
});

describe('the CLI', () => {
  const secure = () => ({ VAULT_ADDR: `https://coffer.test:${ports.tls}`, VAULT_CACERT: ca.caFile });

  it('uses HTTPS_PROXY, with an intermediate CA in VAULT_CACERT', async () => {
    const requests = await proxied(() => lookUp({ ...secure(), HTTPS_PROXY: proxy.url.replace('http://', '') }));
    assert.deepEqual(requests, [`CONNECT coffer.test:${ports.tls}`]);
  });

  it('reports that the proxy rejected its credentials', async () => {
    const env = { ...secure(), HTTPS_PROXY: proxy.url.replace('secret', 'wrong') };
    await assert.rejects(lookUp(env), ({ stderr }) => /proxy .* status 40[17]/.test(stderr) && !/wrong/.test(stderr));
  });

  it('speaks SOCKS5', async () => {
    const socks = createTcpServer(async (socket) => {
      await once(socket, 'data');
      socket.write(Buffer.of(5, 0));
      await once(socket, 'data');
      socket.write(Buffer.of(5, 0, 0, 1, 0, 0, 0, 0, 0, 0));
      pipeline(socket, connect(ports.tls, '127.0.0.1'), socket, () => socket.destroy());
    }).listen(0, '127.0.0.1');
    await once(socks, 'listening');
    cleanups.push(() => socks.close());
    const { stdout } = await lookUp({ ...secure(), HTTPS_PROXY: `socks5://127.0.0.1:${socks.address().port}` });
    assert.match(stdout, /root/);
  });

  it('reaches loopback directly, whatever NO_PROXY holds', async () => {
    const env = { VAULT_ADDR: server.url, HTTP_PROXY: proxy.url, NO_PROXY: 'example.com' };
    assert.deepEqual(await proxied(() => lookUp(env)), []);
  });

  for (const name of ['VAULT_PROXY_ADDR', 'VAULT_HTTP_PROXY'])
    it(`sends everything through ${name}`, async () => {
      const requests = await proxied(() => lookUp({ VAULT_ADDR: server.url, [name]: proxy.url, NO_PROXY: '*' }));
      assert.deepEqual(requests, [`GET ${server.url}/v1/auth/token/lookup-self`]);
    });
});

describe('events subscribe', () => {
  for (const scheme of ['http', 'https'])
    it(`receives events over ${scheme} through a tunnel`, async () => {
      const host = `coffer.test:${scheme === 'http' ? cluster.nodes[0].apiPort : ports.tls}`;
      const env = { VAULT_ADDR: `${scheme}://${host}`, VAULT_CACERT: ca.caFile, VAULT_PROXY_ADDR: proxy.url };
      await must(server, 'POST', `sys/mounts/${scheme}`, { type: 'kv' });
      const requests = await proxied(async () => {
        const subscription = cli(env, 'events', 'subscribe', 'kv*');
        let printed = '';
        subscription.child.stdout.on('data', (text) => (printed += text));
        const writing = eventually('an event', async () => {
          await must(server, 'POST', `${scheme}/app`, { key: 'value' });
          return printed.includes(`${scheme}/app`);
        });
        await Promise.race([subscription, writing]).finally(() => subscription.child.kill('SIGKILL'));
        assert.match(printed, /kv-v1/);
      });
      assert.deepEqual(requests, [`CONNECT ${host}`]);
    });
});

describe('the agent', () => {
  it('logs in and forwards requests through the proxy', async () => {
    const url = `https://coffer.test:${ports.tls}`;
    const agents = await Agents.beside(server, { HTTPS_PROXY: proxy.url, VAULT_ADDR: url, VAULT_CACERT: ca.caFile });
    cleanups.push(() => agents.stop());
    const requests = await proxied(async () => {
      const agent = await agents.listening([coffer, 'agent'], 'agent', 'api_proxy { use_auto_auth_token = true }');
      assert.equal((await call(agent.url, 'GET', 'kv2/data/app')).body.data.data.pw, 'one');
    });
    assert.deepEqual(requests, [`CONNECT coffer.test:${ports.tls}`]);
  });
});

describe('an intermediate CA as the anchor for client certificates', () => {
  const as = ({ certFile, keyFile }, port) => ({
    VAULT_ADDR: `https://127.0.0.1:${port}`,
    VAULT_TLS_SERVER_NAME: 'coffer.test',
    VAULT_CACERT: ca.caFile,
    VAULT_CLIENT_CERT: certFile,
    VAULT_CLIENT_KEY: keyFile,
  });

  async function admitsOnlyItsClients(port) {
    const other = await TestAuthority.intermediate();
    cleanups.push(() => other.remove());
    assert.match((await lookUp(as(await ca.issue('ann'), port))).stdout, /root/);
    await assert.rejects(lookUp(as(await other.issue('ann'), port)), /closed|alert|EPIPE/);
  }

  it('works in tls_client_ca_file of the server', () => admitsOnlyItsClients(ports.mutual));

  it('works in tls_client_ca_file of the agent', async () => {
    const plain = await startDevServer({ token: 'development' });
    const agents = await Agents.beside(plain);
    cleanups.push(plain.stop, () => agents.stop());
    const config = `api_proxy {}\n${listener(ports.agent, coffersFiles, mutualTls())}`;
    await agents.listening([coffer, 'agent'], 'mutual', config);
    const env = { ...as(await ca.issue('ann'), ports.agent), VAULT_TOKEN: plain.token };
    assert.match((await lookUp(env)).stdout, /root/);
  });

  it('works in the cert auth method', async () => {
    await must(server, 'POST', 'sys/auth/cert', { type: 'cert' });
    await must(server, 'POST', 'auth/cert/certs/staff', { certificate: pem(ca.caFile), token_policies: 'staff' });
    const { stdout } = await cli(as(await ca.issue('ann'), ports.tls), 'login', '-method=cert', '-no-store');
    assert.match(stdout, /staff/);
  });
});
