/** Snapshots and starts, with 20,000 secrets and 10,000 leases. */
import assert from 'node:assert/strict';
import { createMany } from '../data.mjs';
import { promptly } from '../server.mjs';
import { readSmallSecret, wideFolder } from './fixtures.mjs';

const SNAPSHOT = 'sys/storage/raft/snapshot';
const APPLICATIONS = 200;
const KEY_CHARACTERS = 400;

/** @returns {Promise<number>} the bytes of random data in the store, which no snapshot can compress */
async function fullStore(server, data) {
  await server.once(wideFolder);
  const count = data.size(10_000);
  await createMany(count, (index) => {
    const secret = { username: data.word(index), key: data.text(index, KEY_CHARACTERS) };
    return server.write(`kv/data/teams/${index % APPLICATIONS}/${index}`, { data: secret });
  });
  await createMany(count, () => server.write('auth/token/create-orphan', { policies: ['default'], ttl: '4h' }));
  return count * KEY_CHARACTERS * 0.75;
}

/** @param {(server: object) => Promise<unknown>} start */
const restarting = (start) => async (server) => {
  await server.once(fullStore);
  return {
    before: () => server.stop(),
    run: () => start(server),
    async after() {
      await server.untilWritable();
      await readSmallSecret(server);
    },
  };
};

/** @type {import('../rows.mjs').Row[]} */
export const rows = [
  {
    name: 'store-snapshot-save',
    runs: 3,
    async prepare(server) {
      const leastBytes = await server.once(fullStore);
      return async () => assert.ok((await server.bytes('GET', SNAPSHOT)).length > leastBytes);
    },
  },
  {
    name: 'store-snapshot-restore',
    runs: 1,
    async prepare(server) {
      await server.once(fullStore);
      const snapshot = await server.bytes('GET', SNAPSHOT);
      const isRestored = () => readSmallSecret(server).then(() => true);
      return {
        async before() {
          await server.untilWritable();
          await server.write('kv/data/small', { data: { password: 'newer than the snapshot' } });
        },
        async run() {
          await server.bytes('POST', SNAPSHOT, snapshot);
          await promptly('the restored secret', isRestored);
        },
      };
    },
  },
  {
    name: 'store-start-to-unsealed',
    runs: 3,
    floor: 'floor-node-start',
    prepare: restarting((server) => server.startAndUnseal()),
  },
  {
    name: 'store-start-to-first-write',
    runs: 1,
    prepare: restarting(async (server) => {
      await server.startAndUnseal();
      await server.untilWritable();
    }),
  },
];
