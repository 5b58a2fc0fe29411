/** The real Gitleaks finds the tokens that a server issues. */
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { mkdtempSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, it } from 'node:test';
import { promisify } from 'node:util';
import { decrypt, generateKey, readMessage } from 'openpgp';
import { Cluster, cleanEnvironment, must } from '../harness/cluster.mjs';
import { saveFiles } from '../harness/printed-examples.mjs';

const cluster = await Cluster.start({ nodes: 1 });
after(() => cluster.stop());
const [node] = cluster.nodes;
const post = (path, body = {}) => cluster.must('POST', path, body);

/** How tokens stand in files. */
const LINES = [(token) => token, (token) => `export VAULT_TOKEN=${token}; run`, (token) => `{"id":"${token}\\n"}`];

/**
 * @param {string[]} tokens
 * @param {string} rule
 * @param {(folder: string) => void} [configure]
 * @returns {Promise<string[]>} the tokens that the rule does not report
 */
async function missedBy(tokens, rule, configure) {
  const folder = mkdtempSync(join(cluster.folder, 'scanned-'));
  configure?.(folder);
  for (const [index, token] of tokens.entries())
    writeFileSync(join(folder, `${index}.txt`), `${LINES[index % LINES.length](token)}\n`);
  const report = `${folder}.json`;
  await promisify(execFile)('go', ['tool', 'gitleaks', 'dir', '--exit-code=0', `--report-path=${report}`, folder], {
    cwd: join(import.meta.dirname, 'go-gitleaks'),
    env: { ...cleanEnvironment(), GOFLAGS: '-mod=readonly' },
  });
  const findings = JSON.parse(readFileSync(report, 'utf8')).filter(({ RuleID }) => RuleID === rule);
  const found = new Set(findings.map(({ Secret }) => Secret));
  return tokens.filter((token) => !found.has(token));
}

/** @returns {Promise<string>} the token in its encoded form */
async function generateRoot(request) {
  const { nonce } = await post('sys/generate-root/attempt', request);
  for (const key of cluster.keys) {
    const { encoded_token: encoded } = await post('sys/generate-root/update', { nonce, key });
    if (encoded) return encoded;
  }
  return assert.fail('the shares did not suffice');
}

async function rootTokenByPassword(length) {
  const otp = 'p'.repeat(length);
  return (await post('sys/decode-token', { otp, encoded_token: await generateRoot({ otp }) })).data.token;
}

async function rootTokenByPgp() {
  const { privateKey, publicKey } = await generateKey({ userIDs: [{ name: 'ann' }], format: 'object' });
  const encoded = await generateRoot({ pgp_key: Buffer.from(publicKey.write()).toString('base64') });
  const message = await readMessage({ binaryMessage: Buffer.from(encoded, 'base64') });
  return (await decrypt({ message, decryptionKeys: privateKey })).data;
}

/** Created tokens, a login's token and a wrapping token. Each is used once, to show that it is a token. */
async function tokensOf(namespace) {
  const createOne = async () => (await post(`${namespace}auth/token/create`, { policies: ['default'] })).auth;
  const created = await Promise.all(Array.from({ length: 300 }, createOne));
  await post(`${namespace}sys/auth/userpass`, { type: 'userpass' });
  await post(`${namespace}auth/userpass/users/ann`, { password: 'p' });
  const { client_token: token } = (await post(`${namespace}auth/userpass/login/ann`, { password: 'p' })).auth;
  await must({ url: node.url, token }, 'POST', `${namespace}cubbyhole/a`, { k: 'v' });
  const headers = { 'X-Vault-Wrap-TTL': '1m' };
  const wrapped = await cluster.request(node, 'GET', `${namespace}cubbyhole/a`, { token, headers });
  const wrapping = wrapped.body.wrap_info.token;
  assert.deepEqual((await must({ url: node.url, token: wrapping }, 'POST', `${namespace}sys/wrapping/unwrap`)).data, {
    k: 'v',
  });
  return [...created.map((auth) => auth.client_token), token, wrapping];
}

it('the stock rule finds every service token', async () => {
  await post('sys/namespaces/team');
  await post('team/sys/namespaces/inner');
  const child = (await post('auth/token/create')).auth.client_token;
  const roots = [cluster.token, child, await rootTokenByPassword(94), await rootTokenByPgp()];
  for (const token of roots) await must({ url: node.url, token }, 'GET', 'sys/mounts');
  const tokens = [...roots, ...(await tokensOf('')), ...(await tokensOf('team/')), ...(await tokensOf('team/inner/'))];
  assert.deepEqual(await missedBy(tokens, 'vault-service-token'), []);
});

it("the manual's rule finds those that the stock rules miss", async () => {
  const batch = (await post('auth/token/create', { type: 'batch', policies: ['default'] })).auth.client_token;
  const short = await rootTokenByPassword(28);
  assert.deepEqual(await missedBy([batch], 'vault-batch-token'), [batch]);
  assert.deepEqual(await missedBy([short], 'vault-service-token'), [short]);
  const withRule = (folder) => saveFiles('applications/leaks.md', folder);
  assert.deepEqual(await missedBy([batch, short], 'coffer-token', withRule), []);
});

it('the audit log and an incident know a token as its client holds it', async () => {
  await post('sys/audit/file', { type: 'file', options: { file_path: join(cluster.folder, 'audit.log') } });
  await post('sys/namespaces/audited');
  const { client_token: token } = (await post('audited/auth/token/create', { policies: ['default'] })).auth;
  const lookUp = async () => (await cluster.request(node, 'GET', 'audited/auth/token/lookup-self', { token })).status;
  assert.equal(await lookUp(), 200);
  const { stdout } = await cluster.cli(node, [
    'audit',
    'search',
    '-client-address=127.0.0.1',
    `-address=${node.url}`,
    `-value=${token}`,
  ]);
  assert.match(stdout, /lookup-self/);
  const response = await cluster.cli(node, ['incident', 'respond', '-yes', token]);
  assert.equal(response.code, 0, response.stdout + response.stderr);
  assert.equal(await lookUp(), 403);
});
