/** Files as editors and shells save them, through the CLI. */
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { createPublicKey } from 'node:crypto';
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import { call, cleanEnvironment, must, startDevServer } from '../harness/cluster.mjs';
import { coffer } from '../harness/program.mjs';

const POLICY = 'path "secret/*" { capabilities = ["read"] }\n';
const latin1 = (text) => Buffer.from(text, 'latin1');
const utf16 = (text) => Buffer.from(`\uFEFF${text}`, 'utf16le');

describe('saved files', () => {
  let server;
  before(async () => (server = await startDevServer()));
  after(() => server?.stop());

  /** The bytes are both the file `f` and standard input. */
  function run(bytes, ...args) {
    writeFileSync(join(server.folder, 'f'), bytes);
    const env = { ...cleanEnvironment(), VAULT_ADDR: server.url, VAULT_TOKEN: server.token };
    const { status, stdout, stderr } = spawnSync(coffer, args, { cwd: server.folder, env, input: bytes });
    return { status, said: `${stdout}${stderr}` };
  }
  function succeeds(bytes, ...args) {
    const { status, said } = run(bytes, ...args);
    assert.equal(status, 0, said);
    return said;
  }

  it('give a secret its text, and a value its bytes', async () => {
    for (const [bytes, argument, expected] of [
      ['\uFEFF{"a":"päss"}\r\n', '@f', 'päss'],
      [utf16('{"a":"wörd"}\r\n'), '-', 'wörd'],
      [utf16('päss\r\n'), 'a=@f', 'päss\r\n'],
      ['\uFEFFone\r\ntwo\n\n', 'a=-', '\uFEFFone\r\ntwo\n\n'],
    ]) {
      succeeds(bytes, 'kv', 'put', 'secret/text', argument);
      assert.deepEqual((await must(server, 'GET', 'secret/data/text')).data.data, { a: expected });
    }
  });

  it('are rejected where they are not text, and nothing is stored', async () => {
    for (const [bytes, argument] of [
      [latin1('{"a":"p\xe4ss"}'), '@f'],
      [Buffer.from('3082fffe01', 'hex'), 'a=@f'],
      [Buffer.from('3082fffe01', 'hex'), 'a=-'],
    ]) {
      const { status, said } = run(bytes, 'kv', 'put', 'secret/binary', argument);
      assert.equal(status, 1);
      assert.match(said, /it is not valid UTF-8.*base64/);
    }
    assert.equal((await call(server.url, 'GET', 'secret/data/binary', server)).status, 404);
  });

  it('give policies', async () => {
    const json = '{"path":{"secret/*":{"capabilities":["read",]}}}';
    for (const [bytes, path, expected] of [
      [utf16(POLICY), 'f', POLICY],
      [`\uFEFF# réseau\n${POLICY}`, '-', `# réseau\n${POLICY}`],
      [json, 'f', json],
    ]) {
      succeeds(bytes, 'policy', 'write', 'saved', path);
      assert.equal((await must(server, 'GET', 'sys/policies/acl/saved')).data.policy, expected);
    }
    assert.match(
      run(latin1(`# r\xe9seau\n${POLICY}`), 'policy', 'write', 'saved', 'f').said,
      /f: it is not valid UTF-8/,
    );
  });

  it('give a server its configuration', () => {
    mkdirSync(join(server.folder, 'data'));
    const hcl = 'storage "file" { path = "data" }\r\nlistener "tcp" { address = "127.0.0.1:0" tls_disable = 1 }\r\n';
    const json = '{"storage":{"inmem":{}},"listener":{"tcp":{"address":"127.0.0.1:0","tls_disable":1,}},}';
    for (const bytes of [utf16(hcl), `\uFEFF${hcl}`, json]) succeeds(bytes, 'server', '-test', '-config=f');
    const { status, said } = run(latin1(`# r\xe9seau\n${hcl}`), 'server', '-test', '-config=f');
    assert.equal(status, 1);
    assert.match(said, /f: it is not valid UTF-8 at line \d+: save it as UTF-8/);
  });

  it('give keys and certificates from PEM with blank lines', async () => {
    const request = 'req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -keyout key -out cert -subj /CN=ca';
    spawnSync('openssl', request.split(' '), { cwd: server.folder });
    const spaced = (pem) => pem.replaceAll('\n', '\r\n\r\n');
    const [key, cert] = ['key', 'cert'].map((name) => readFileSync(join(server.folder, name), 'utf8'));
    const publicKey = createPublicKey(key).export({ type: 'spki', format: 'pem' });
    for (const type of ['jwt', 'ldap', 'cert']) await must(server, 'POST', `sys/auth/${type}`, { type });
    for (const type of ['pki', 'transit']) await must(server, 'POST', `sys/mounts/${type}`, { type });
    const client = { client_tls_cert: spaced(cert), client_tls_key: spaced(key) };
    for (const [path, body] of Object.entries({
      'auth/jwt/config': { jwt_validation_pubkeys: [spaced(publicKey)] },
      'auth/ldap/config': { url: 'ldaps://127.0.0.1:1', certificate: spaced(cert), ...client },
      'auth/cert/certs/ca': { certificate: spaced(cert) },
      'pki/keys/import': { pem_bundle: spaced(key) },
      'pki/config/ca': { pem_bundle: spaced(key + cert) },
      'transit/keys/imported/import': { type: 'ecdsa-p256', public_key: spaced(publicKey) },
    }))
      await must(server, 'POST', path, body);
    assert.equal((await must(server, 'GET', 'pki/cert/ca')).data.certificate.trim(), cert.trim());
  });
});
