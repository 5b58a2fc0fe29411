/** The KV engines and the cubbyhole. */
import assert from 'node:assert/strict';
import { createMany, range, serialized } from '../data.mjs';
import { smallSecret, wideFolder } from './fixtures.mjs';

/** Writes go to so many secrets in turn. */
const WRITTEN_SECRETS = 16;

const SHAPES = {
  small: (data) => data.secret('small', 3),
  '1000-keys': (data) => data.secret('keys', data.size(1000)),
  '500kb': (data) => ({ file: data.text('file', data.size(500_000)) }),
};

const readAndWrite = ([shape, secretOf]) => [
  {
    name: `kv-read-${shape}`,
    covers: 'secrets/kv',
    async prepare(server, data) {
      await server.once(smallSecret);
      const secret = secretOf(data);
      const lastKey = Object.keys(secret).at(-1);
      const path = `kv/data/read/${shape}`;
      await server.write(path, { data: secret });
      return async () => assert.ok((await server.read(path)).data[lastKey] === secret[lastKey]);
    },
  },
  {
    name: `kv-write-${shape}`,
    async prepare(server, data) {
      await server.once(smallSecret);
      const secret = secretOf(data);
      const body = serialized({ data: secret });
      const pathOf = (count) => `kv/data/written/${shape}-${count % WRITTEN_SECRETS}`;
      return {
        run: async (count) => assert.ok((await server.write(pathOf(count), body)).version >= 1),
        after: async () => assert.deepEqual((await server.read(pathOf(0))).data, secret),
      };
    },
  },
];

/** For the engines that keep no versions. */
async function writeAndReadBack(server, path, secret) {
  await server.write(path, secret);
  assert.deepEqual(await server.read(path), secret);
}

/** @type {import('../rows.mjs').Row[]} */
export const rows = [
  ...Object.entries(SHAPES).flatMap(readAndWrite),
  {
    name: 'kv-list-10000',
    clients: 2,
    async prepare(server) {
      const count = await server.once(wideFolder);
      return async () => assert.equal((await server.read('kv/metadata/wide?list=true')).keys.length, count);
    },
  },
  {
    name: 'kv-metadata-200-versions',
    async prepare(server, data) {
      await server.once(smallSecret);
      const versions = data.size(200);
      await server.write('kv/metadata/versioned', { max_versions: versions });
      for (const version of range(versions)) await server.write('kv/data/versioned', { data: data.secret(version, 1) });
      return async () => {
        const metadata = await server.read('kv/metadata/versioned');
        assert.equal(Object.keys(metadata.versions).length, versions);
      };
    },
  },
  {
    name: 'kv-patch',
    async prepare(server, data) {
      await server.once(smallSecret);
      const pathOf = (count) => `kv/data/patched/${count % 50}`;
      await createMany(50, (index) => server.write(pathOf(index), { data: data.secret(index, 20) }));
      const headers = { 'Content-Type': 'application/merge-patch+json' };
      return {
        async run(count) {
          const response = await server.json('PATCH', pathOf(count), { data: { added: `${count}` } }, { headers });
          assert.ok(response.data.version > 1);
        },
        after: async () => assert.equal(Object.keys((await server.read(pathOf(0))).data).length, 21),
      };
    },
  },
  {
    name: 'kv-v1-write-read',
    async prepare(server, data) {
      await server.mount('kv-v1', 'kv');
      return (count) => writeAndReadBack(server, `kv-v1/${count}`, { password: data.word(count) });
    },
  },
  {
    name: 'cubbyhole-write-read',
    covers: 'secrets/cubbyhole',
    prepare: async (server, data) => (count) =>
      writeAndReadBack(server, `cubbyhole/${count}`, { password: data.word(count) }),
  },
  {
    name: 'wrap-unwrap',
    async prepare(server) {
      const password = await server.once(smallSecret);
      const headers = { 'X-Vault-Wrap-TTL': '1h' };
      return async () => {
        const { wrap_info } = await server.json('GET', 'kv/data/small', undefined, { headers });
        const unwrapped = await server.write('sys/wrapping/unwrap', {}, { token: wrap_info.token });
        assert.equal(unwrapped.data.password, password);
      };
    },
  },
];
