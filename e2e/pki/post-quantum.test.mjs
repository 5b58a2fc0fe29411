/** Certificates, signatures and ciphertexts that last beyond quantum computers, between Coffer and OpenSSL. */
import assert from 'node:assert/strict';
import { execFileSync, spawnSync } from 'node:child_process';
import { createCipheriv } from 'node:crypto';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import { condaPrograms } from '../../libs/testing/dist/databases/index.js';
import { call, startDevServer } from '../harness/cluster.mjs';

/** Debian's OpenSSL is older than these keys. */
const programs = condaPrograms('openssl', ['openssl=3.6']);
const skip = programs ? false : 'OpenSSL 3.5 or later is installed by micromamba, which is not there';

describe('keys beyond quantum computers', { skip }, () => {
  let folder;
  let server;
  const at = (name) => join(folder, name);
  const keep = (name, content) => {
    writeFileSync(at(name), content);
    return at(name);
  };
  const openssl = (...args) => execFileSync(join(programs, 'openssl'), args, { stdio: ['ignore', 'pipe', 'pipe'] });
  const ask = async (method, path, body) => {
    const { status, body: answer } = await call(server.url, method, path, { token: 'root', body });
    assert.ok(status < 300, `${path}: ${status} ${JSON.stringify(answer)}`);
    return answer?.data ?? answer;
  };
  const bytesOf = (text) => Buffer.from(text.slice('vault:v1:'.length), 'base64');

  before(async () => {
    folder = mkdtempSync(join(tmpdir(), 'coffer-post-quantum-'));
    server = await startDevServer();
    await ask('POST', 'sys/mounts/transit', { type: 'transit' });
    for (const path of ['top', 'below']) await ask('POST', `sys/mounts/${path}`, { type: 'pki' });
  });
  after(async () => {
    await server?.stop();
    rmSync(folder, { recursive: true, force: true });
  });

  it('certifies a key of OpenSSL, which takes the chain until the certificate is revoked', async () => {
    const kind = (set) => ({ key_type: 'ml-dsa', parameter_set: set });
    const root = await ask('POST', 'top/root/generate/internal', { common_name: 'Top', ttl: '700h', ...kind('87') });
    const { csr } = await ask('POST', 'below/intermediate/generate/internal', { common_name: 'Below', ...kind('65') });
    const between = await ask('POST', 'top/root/sign-intermediate', { csr, common_name: 'Below', ttl: '600h' });
    await ask('POST', 'below/intermediate/set-signed', { certificate: between.certificate });
    await ask('POST', 'below/roles/any', { allow_any_name: true, key_type: 'any' });
    openssl('genpkey', '-algorithm', 'ML-DSA-44', '-out', at('leaf.key'));
    openssl('req', '-new', '-key', at('leaf.key'), '-subj', '/CN=www.example.com', '-out', at('leaf.csr'));
    const asked = { csr: readFileSync(at('leaf.csr'), 'utf8'), common_name: 'www.example.com', ttl: '24h' };
    const leaf = await ask('POST', 'below/sign/any', asked);
    keep('root.pem', root.certificate);
    keep('between.pem', between.certificate);
    keep('leaf.pem', leaf.certificate);
    const verify = async () => {
      keep('crls.pem', `${await ask('GET', 'top/crl/pem')}\n${await ask('GET', 'below/crl/pem')}`);
      const files = ['-CAfile', at('root.pem'), '-untrusted', at('between.pem'), '-CRLfile', at('crls.pem')];
      const args = ['verify', '-x509_strict', '-crl_check_all', ...files, at('leaf.pem')];
      return spawnSync(join(programs, 'openssl'), args, { encoding: 'utf8' });
    };
    const taken = await verify();
    assert.equal(taken.status, 0, taken.stderr);
    const question = ['-issuer', at('between.pem'), '-cert', at('leaf.pem'), '-CAfile', at('root.pem')];
    const status = () => openssl('ocsp', ...question, '-url', `${server.url}/v1/below/ocsp`).toString();
    assert.match(status(), /leaf\.pem: good/);
    await ask('POST', 'below/revoke', { serial_number: leaf.serial_number });
    assert.match((await verify()).stderr, /certificate revoked/);
    assert.match(status(), /leaf\.pem: revoked/);
  });

  for (const [type, set] of [
    ['ml-dsa', '65'],
    ['slh-dsa', 'slh-dsa-shake-128f'],
  ])
    it(`signs by ${type} what OpenSSL verifies, and the other way round`, async () => {
      const text = keep('text', 'hello');
      const input = Buffer.from('hello').toString('base64');
      const made = await ask('POST', `transit/keys/${type}`, { type, parameter_set: set });
      const { signature } = await ask('POST', `transit/sign/${type}`, { input });
      const judged = ['-pubin', '-inkey', keep('public.pem', made.keys['1'].public_key), '-rawin', '-in', text];
      openssl('pkeyutl', '-verify', ...judged, '-sigfile', keep('signature', bytesOf(signature)));

      openssl('genpkey', '-algorithm', type === 'ml-dsa' ? 'ML-DSA-65' : 'SLH-DSA-SHAKE-128f', '-out', at('own.key'));
      openssl('pkeyutl', '-sign', '-inkey', at('own.key'), '-rawin', '-in', text, '-out', at('signature'));
      const pem = openssl('pkey', '-in', at('own.key'), '-pubout').toString();
      await ask('POST', `transit/keys/own-${type}/import`, { type, parameter_set: set, public_key: pem });
      const theirs = `vault:v1:${readFileSync(at('signature'), 'base64')}`;
      assert.deepEqual(await ask('POST', `transit/verify/own-${type}`, { input, signature: theirs }), { valid: true });
    });

  it('decrypts what somebody has encrypted for an ML-KEM key by OpenSSL', async () => {
    const made = await ask('POST', 'transit/keys/kem', { type: 'ml-kem', parameter_set: '768' });
    const key = keep('kem.pem', made.keys['1'].public_key);
    openssl('pkeyutl', '-encap', '-pubin', '-inkey', key, '-secret', at('secret'), '-out', at('encapsulated'));
    const nonce = Buffer.alloc(12, 7);
    const cipher = createCipheriv('aes-256-gcm', readFileSync(at('secret')), nonce);
    const sealed = [nonce, cipher.update('hello'), cipher.final(), cipher.getAuthTag()];
    const ciphertext = `vault:v1:${Buffer.concat([readFileSync(at('encapsulated')), ...sealed]).toString('base64')}`;
    const { plaintext } = await ask('POST', 'transit/decrypt/kem', { ciphertext });
    assert.equal(Buffer.from(plaintext, 'base64').toString(), 'hello');
  });
});
