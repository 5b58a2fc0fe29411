/** A cluster with a real FIPS provider and its strict checks, set up as docs/security/fips.md prints. */
import assert from 'node:assert/strict';
import { X509Certificate, constants, verify } from 'node:crypto';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import { connect, createSecureContext } from 'node:tls';
import { parseEnv } from 'node:util';
import { TestAuthority, condaPrograms } from '../../libs/testing/dist/databases/index.js';
import { Cluster } from '../harness/cluster.mjs';
import { isLong } from '../harness/long.mjs';
import { blocksOf } from '../harness/printed-commands.mjs';
import { pathWith, shell } from '../harness/printed-examples.mjs';
import { freePort, serverCommand } from '../harness/program.mjs';
import { tlsListeners } from '../harness/tls-listeners.mjs';
import { fipsModules } from './fips-provider.mjs';

const message = Buffer.alloc(32, 'm');
const input = message.toString('base64');

describe('a cluster in FIPS mode', { skip: process.getuid() !== 0 && 'unpacking the provider needs root' }, () => {
  let authority, cluster, listeners, fips;
  const write = async (path, body = {}) => (await cluster.must('POST', path, body))?.data;
  const cli = (command, node = cluster.nodes[0]) =>
    shell(`coffer ${command}`, cluster.folder, {
      ...fips,
      VAULT_ADDR: `https://127.0.0.1:${listeners.portOf(node)}`,
      VAULT_CACERT: authority.caFile,
      VAULT_TOKEN: cluster.token,
    });
  async function assertRejected(path, body, algorithm) {
    const response = await cluster.request(cluster.nodes[1], 'POST', path, { body });
    assert.equal(response.status, 400, `${path}: ${JSON.stringify(response.body)}`);
    assert.match(response.body.errors[0], new RegExp(`${algorithm}.* is not available in FIPS mode`));
  }

  before(async () => {
    authority = await TestAuthority.create();
    const env = { PATH: pathWith(condaPrograms('openssl', ['openssl=3.6'])), OPENSSL_MODULES: fipsModules() };
    await shell(blocksOf('security/fips.md', 'Setup')[0], authority.folder, env);
    fips = parseEnv(readFileSync(join(authority.folder, 'fips.env'), 'utf8'));
    const command = ['env', ...Object.entries(fips).map((pair) => pair.join('=')), ...serverCommand()];
    listeners = await tlsListeners(authority, 3);
    cluster = await Cluster.start({ nodes: 2, command, settings: listeners.settings });
    for (const type of ['kv', 'transit', 'pki', 'ssh', 'totp']) await write(`sys/mounts/${type}`, { type });
    for (const type of ['approle', 'userpass', 'radius']) await write(`sys/auth/${type}`, { type });
    for (const type of ['aes256-gcm96', 'rsa-2048', 'ecdsa-p256', 'ed25519'])
      await write(`transit/keys/${type}`, { type });
  });
  after(async () => {
    await cluster?.stop();
    authority?.remove();
  });

  it('reports the mode', async () => {
    assert.match(await cli('status'), /^FIPS Mode +true$/m);
    assert.equal((await cluster.must('GET', 'sys/seal-status')).fips_mode, true);
  });

  it('does not start without the provider', async () => {
    const missing = { ...fips, OPENSSL_MODULES: authority.folder };
    await assert.rejects(shell('coffer server -help', cluster.folder, missing), /Assertion failed: ncrypto::CSPRNG/);
  });

  it('serves TLS 1.2 and 1.3, without X25519 or ChaCha20', async () => {
    async function handshake(options) {
      const port = listeners.portOf(cluster.nodes[0]);
      const socket = connect({ host: '127.0.0.1', port, ca: readFileSync(authority.caFile), ...options });
      await once(socket, 'secureConnect');
      const result = `${socket.getProtocol()} ${socket.getEphemeralKeyInfo().name}`;
      socket.destroy();
      return result;
    }
    for (const maxVersion of ['TLSv1.2', 'TLSv1.3'])
      assert.match(await handshake({ maxVersion }), new RegExp(`^${maxVersion} (prime256v1|secp384r1)$`));
    for (const options of [{ ecdhCurve: 'X25519' }, { ciphers: 'TLS_CHACHA20_POLY1305_SHA256' }])
      await assert.rejects(handshake(options), /handshake failure/);
  });

  it('logs in, audits, and forwards a write', async () => {
    await write('sys/audit/file', { type: 'file', options: { file_path: join(cluster.folder, 'audit.log') } });
    await write('sys/policies/acl/app', { policy: 'path "kv/app" { capabilities = ["create"] }' });
    await write('auth/approle/role/app', { role_id: 'app', token_type: 'batch', token_policies: 'app' });
    const { secret_id } = await write('auth/approle/role/app/secret-id');
    const { auth } = await cluster.must('POST', 'auth/approle/login', { role_id: 'app', secret_id });
    const [standby] = await cluster.standbys();
    await cluster.request(standby, 'POST', 'kv/app', { token: auth.client_token, body: { value: 'first' } });
    assert.equal((await cluster.must('GET', 'kv/app')).data.value, 'first');
  });

  it('encrypts and signs, with PSS salts as long as the hash', async () => {
    for (const key of ['aes256-gcm96', 'rsa-2048']) {
      const { ciphertext } = await write(`transit/encrypt/${key}`, { plaintext: input });
      assert.equal((await write(`transit/decrypt/${key}`, { ciphertext })).plaintext, input);
    }
    const prehashed = { prehashed: true, signature_algorithm: 'pkcs1v15' };
    for (const [key, options] of [['rsa-2048'], ['rsa-2048', prehashed], ['ecdsa-p256'], ['ed25519']]) {
      const { signature } = await write(`transit/sign/${key}`, { input, ...options });
      assert.equal((await write(`transit/verify/${key}`, { input, signature, ...options })).valid, true, key);
    }
    const { signature } = await write('transit/sign/rsa-2048', { input });
    const key = (await cluster.must('GET', 'transit/keys/rsa-2048')).data.keys[1].public_key;
    const pss = { key, padding: constants.RSA_PKCS1_PSS_PADDING, saltLength: 32 };
    assert.ok(verify('sha256', message, pss, Buffer.from(signature.split(':')[2], 'base64')));
  });

  it('issues certificates and PKCS#12 archives', async () => {
    const ca = await write('pki/root/generate/internal', { common_name: 'CA', key_type: 'ec' });
    await write('pki/roles/web', { allow_any_name: true, key_type: 'ec', ttl: '1h' });
    const { certificate } = await write('pki/issue/web', { common_name: 'web' });
    assert.ok(new X509Certificate(certificate).verify(new X509Certificate(ca.certificate).publicKey));
    const request = { common_name: 'web', format: 'pkcs12_bundle' };
    const pfx = Buffer.from((await write('pki/issue/web', request)).certificate, 'base64');
    assert.doesNotThrow(() => createSecureContext({ pfx, passphrase: 'changeit' }));
    await assertRejected('pki/issue/web', { ...request, pkcs12_encoder: 'modern2023' }, 'modern2023');
  });

  it('signs SSH certificates, except with SHA-1', async () => {
    const { public_key } = await write('ssh/config/ca', { key_bits: 2048 });
    const role = { key_type: 'ca', allow_user_certificates: true, default_user: 'ann', allowed_users: 'ann' };
    await write('ssh/roles/new', role);
    assert.match((await write('ssh/sign/new', { public_key })).signed_key, /^ssh-rsa-cert/);
    await write('ssh/roles/old', { ...role, algorithm_signer: 'ssh-rsa' });
    await assertRejected('ssh/sign/old', { public_key }, 'ssh-rsa');
  });

  it('generates TOTP codes', async () => {
    await write('totp/keys/long', { generate: true, issuer: 'a', account_name: 'b', exported: false });
    assert.match((await cluster.must('GET', 'totp/code/long')).data.code, /^\d{6}$/);
  });

  it('rejects RADIUS', async () => {
    await write('auth/radius/config', { host: '127.0.0.1', port: await freePort(), secret: 'shared' });
    await assertRejected('auth/radius/login/ann', { password: 'secret' }, 'MD5');
  });

  for (const [path, body, algorithm] of [
    ['transit/keys/new', { type: 'chacha20-poly1305' }, 'chacha20'],
    ['transit/encrypt/upsert', { type: 'xchacha20-poly1305', plaintext: input }, 'xchacha20'],
    ['transit/encrypt/rsa-2048', { plaintext: input, padding_scheme: 'pkcs1v15' }, 'pkcs1v15'],
    ['transit/sign/ecdsa-p256', { input, prehashed: true }, 'prehashed ECDSA'],
    ['transit/verify/ecdsa-p256', { input, prehashed: true, signature: 'vault:v1:AA==' }, 'prehashed ECDSA'],
    ['transit/sign/rsa-2048', { input, prehashed: true }, 'prehashed RSA-PSS'],
    ['transit/sign/rsa-2048', { input, salt_length: 33 }, 'salt_length'],
    ['transit/sign/rsa-2048/sha1', { input }, 'sha1'],
    ['pki/config/scep', { enabled: true }, 'SCEP'],
    ['totp/keys/short', { key: 'A'.repeat(16) }, '112 bits'],
    ['identity/mfa/method/totp', { issuer: 'a', key_size: 10 }, '112 bits'],
    ['auth/userpass/users/bob', { password: 'secret' }, 'bcrypt'],
    ['auth/userpass/login/bob', { password: 'secret' }, 'bcrypt'],
  ])
    it(`rejects ${algorithm} at ${path}`, () => assertRejected(path, body, algorithm));

  if (isLong) {
    it('rotates the barrier key, and restores a snapshot', async () => {
      await write('sys/rotate');
      await cli('operator raft snapshot save backup.snap');
      await write('kv/app', { value: 'second' });
      await cli('operator raft snapshot restore backup.snap');
      await cluster.ready();
      assert.equal(await cli('read -field=value kv/app'), 'first');
    });

    it('is disabled and enabled by rolling restarts', async () => {
      async function restartAll(command) {
        for (const node of cluster.nodes) {
          await cluster.upgrade(node, command);
          await cluster.ready();
        }
      }
      await restartAll(serverCommand());
      assert.equal((await cluster.must('GET', 'sys/seal-status')).fips_mode, undefined);
      const { ciphertext } = await write('transit/encrypt/old', { type: 'xchacha20-poly1305', plaintext: input });
      const { signature } = await write('transit/sign/rsa-2048', { input });
      await write('totp/keys/old', { key: 'A'.repeat(16) });
      await restartAll(cluster.command);
      await assertRejected('transit/decrypt/old', { ciphertext }, 'xchacha20');
      await assertRejected('transit/encrypt/old', { plaintext: input }, 'xchacha20');
      await assertRejected('totp/code/old', { code: '123456' }, '112 bits');
      const { data, warnings } = await cluster.must('POST', 'transit/verify/rsa-2048', { input, signature });
      assert.equal(data.valid, false);
      assert.match(warnings[0], /salt is longer than the hash/);
    });
  }
});
