/** Flags of Vault's CLI whose effect needs a running server. */
import assert from 'node:assert/strict';
import { execFileSync, spawnSync } from 'node:child_process';
import { X509Certificate } from 'node:crypto';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, it } from 'node:test';
import { ServerProcess, cleanEnvironment, startDevServer } from '../harness/cluster.mjs';
import { coffer, eventually, freePort } from '../harness/program.mjs';

const server = await startDevServer();
after(() => server.stop());

const env = { ...cleanEnvironment(), VAULT_ADDR: server.url, VAULT_TOKEN: server.token };
const run = (...args) => spawnSync(coffer, args, { env, encoding: 'utf8' });
const newToken = () =>
  JSON.parse(run('token', 'create', '-policy=default', '-ttl=1h', '-explicit-max-ttl=5h', '-format=json').stdout).auth;

it('token renew -fail-if-not-fulfilled fails where the TTL is capped', () => {
  const { client_token: token } = newToken();
  const renew = (increment) => run('token', 'renew', '-fail-if-not-fulfilled', `-increment=${increment}`, token);
  assert.equal(renew('2h').status, 0);
  const { status, stderr } = renew('9h');
  assert.equal(status, 1);
  assert.match(stderr, /not for 32400s/);
});

it('token capabilities -accessor asks for the token of an accessor', () => {
  const { accessor } = newToken();
  assert.equal(run('token', 'capabilities', '-accessor', accessor, 'auth/token/lookup-self').stdout, 'read\n');
  assert.equal(run('token', 'capabilities', '-accessor', 'auth/token/lookup-self').status, 1);
});

it('server -dev-tls-san adds names to a certificate that passes strict verification', async (t) => {
  const folder = mkdtempSync(join(tmpdir(), 'coffer-flags-'));
  const flags = ['-dev-tls', '-dev-no-store-token', `-dev-listen-address=127.0.0.1:${await freePort()}`];
  const sans = ['-dev-tls-san=vault.test', '-dev-tls-san=127.0.0.9', `-dev-tls-cert-dir=${folder}`];
  const process = new ServerProcess([coffer, 'server', ...flags, ...sans], join(folder, 'log'));
  t.after(async () => {
    await process.end();
    rmSync(folder, { recursive: true });
  });
  const read = () => new X509Certificate(readFileSync(join(folder, 'vault-cert.pem')));
  const { subjectAltName } = await eventually('the certificate', read);
  assert.match(subjectAltName, /DNS:localhost.*DNS:vault\.test, IP Address:127\.0\.0\.9/);
  // Python verifies in this way by default.
  const verify = ['verify', '-x509_strict', '-purpose', 'sslserver', '-CAfile', 'vault-ca.pem', 'vault-cert.pem'];
  await eventually('the CA', () => readFileSync(join(folder, 'vault-ca.pem')).length > 0);
  assert.equal(execFileSync('openssl', verify, { cwd: folder, encoding: 'utf8' }), 'vault-cert.pem: OK\n');
});
