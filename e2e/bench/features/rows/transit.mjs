/** The transit engine. */
import assert from 'node:assert/strict';
import { range, serialized } from '../data.mjs';

async function transitMount(server) {
  await server.mount('transit');
}

/** @returns {Promise<(action: string, body?: object) => Promise<any>>} sends a request with the new key */
async function createKey(server, name, type = 'aes256-gcm96') {
  await server.once(transitMount);
  await server.write(`transit/keys/${name}`, { type });
  return (action, body) => server.write(`transit/${action}/${name}`, body);
}

const plaintexts = (data, count) => range(count).map((index) => ({ plaintext: data.text(index, 88) }));
const ciphertexts = ({ batch_results }) => batch_results.map(({ ciphertext }) => ({ ciphertext }));

function assertEncrypted({ batch_results }, count, version) {
  const prefix = `vault:v${version}:`;
  assert.equal(batch_results.length, count);
  assert.ok(batch_results.every(({ ciphertext }) => ciphertext.startsWith(prefix)));
}

const encryption = (name, lengthOf) => ({
  name,
  covers: 'secrets/transit',
  async prepare(server, data) {
    const use = await createKey(server, name);
    const plaintext = data.text(name, lengthOf(data));
    const body = serialized({ plaintext });
    const { ciphertext } = await use('encrypt', body);
    assert.ok((await use('decrypt', { ciphertext })).plaintext === plaintext);
    return async () => assert.equal((await use('encrypt', body)).ciphertext.length, ciphertext.length);
  },
});

const signing = (type) => ({
  name: `transit-sign-verify-${type}`,
  async prepare(server, data) {
    const use = await createKey(server, type, type);
    const message = data.text('message', 340);
    return async (count) => {
      const input = btoa(`${count} ${message}`);
      const { signature } = await use('sign', { input });
      assert.equal((await use('verify', { input, signature })).valid, true);
    };
  },
});

/** @type {import('../rows.mjs').Row[]} */
export const rows = [
  encryption('transit-encrypt-small', () => 128),
  encryption('transit-encrypt-1mb', (data) => data.size(1_000_000)),
  {
    name: 'transit-encrypt-batch-1000',
    async prepare(server, data) {
      const use = await createKey(server, 'encrypt-batch');
      const count = data.size(1000);
      const body = serialized({ batch_input: plaintexts(data, count) });
      return async () => assertEncrypted(await use('encrypt', body), count, 1);
    },
  },
  {
    name: 'transit-decrypt-batch-1000',
    async prepare(server, data) {
      const use = await createKey(server, 'decrypt-batch');
      const items = plaintexts(data, data.size(1000));
      const body = serialized({ batch_input: ciphertexts(await use('encrypt', { batch_input: items })) });
      return async () => {
        const { batch_results } = await use('decrypt', body);
        assert.ok(items.every(({ plaintext }, index) => batch_results[index].plaintext === plaintext));
      };
    },
  },
  {
    name: 'transit-rewrap-batch-100',
    async prepare(server, data) {
      const use = await createKey(server, 'rewrap');
      const count = data.size(100);
      const encrypted = await use('encrypt', { batch_input: plaintexts(data, count) });
      await server.write('transit/keys/rewrap/rotate');
      const body = serialized({ batch_input: ciphertexts(encrypted) });
      return async () => assertEncrypted(await use('rewrap', body), count, 2);
    },
  },
  ...['ed25519', 'ecdsa-p256', 'rsa-2048'].map(signing),
  {
    name: 'transit-hmac',
    async prepare(server, data) {
      const use = await createKey(server, 'hmac');
      const input = data.text('hmac', 340);
      const { hmac } = await use('hmac', { input });
      assert.equal((await use('verify', { input, hmac })).valid, true);
      return async () => assert.equal((await use('hmac', { input })).hmac, hmac);
    },
  },
  {
    name: 'transit-datakey',
    async prepare(server) {
      const use = await createKey(server, 'datakey');
      return async () => assert.equal(atob((await use('datakey/plaintext')).plaintext).length, 32);
    },
  },
  {
    name: 'transit-random',
    async prepare(server) {
      await server.once(transitMount);
      return async () => assert.equal(atob((await server.write('transit/random/32')).random_bytes).length, 32);
    },
  },
];
