import { Secret } from '@coffer/kernel';
import { importJobPaths } from './import-job.path.ts';
import type { ImportJobs, ImportStatus } from './import-job.ts';
import { caller, outcome } from '../test-world.fixture.ts';

type Operation = 'read' | 'update' | 'delete';

/** Remembers what it was told. */
function world(isRoot = true) {
  const told: unknown[] = [];
  const status: ImportStatus = { state: 'locked', begunMs: 0, keysNeeded: 2, parts: [], results: [] };
  const jobs: ImportJobs = {
    status: () => status,
    openSnapshot: async (archive, { displayName }) => void told.push([archive, displayName]),
    openServer: async ({ address, token, caCert }) => void told.push([address, token.reveal(), caCert]),
    unlock: (keys) => void told.push(keys.map((key) => Buffer.from(key.reveal()).toString('hex'))),
    run: ({ token, remoteAddress }) => void told.push([token.reveal(), remoteAddress]),
    verifyServer: async ({ address, token }) => void told.push(['verify', address, token.reveal()]),
    verifyAuditLog: async (log) => void told.push(['verify', log]),
    stop: () => void told.push('stop'),
  };
  const { call } = caller(importJobPaths(jobs));
  const ask = (operation: Operation, path: string, sent = {}, bodyStream?: unknown): Promise<unknown> =>
    outcome(
      call(operation, path, sent, {
        decision: { effect: 'permit', root: isRoot },
        caller: { displayName: 'root' },
        request: { token: new Secret('mine'), connection: { remoteAddress: '10.0.0.1' }, bodyStream },
      }),
    );
  return { ask, told };
}

const PATHS: readonly (readonly [Operation, string])[] = [
  ['read', 'import-job'],
  ['delete', 'import-job'],
  ['update', 'import-job/snapshot'],
  ['update', 'import-job/server'],
  ['update', 'import-job/keys'],
  ['update', 'import-job/run'],
];

describe('sys/import-job', () => {
  it.each(PATHS)('is for root tokens alone: %s %s', async (operation, path) => {
    const { ask, told } = world(false);
    expect(await ask(operation, path)).toEqual([403, 'only root tokens may import data from another server']);
    expect(told).toEqual([]);
    expect(importJobPaths({} as ImportJobs).every(({ sudo }) => sudo === true)).toBe(true);
  });

  it('tells how far it is, and hands on what it is told', async () => {
    const { ask, told } = world();
    expect(await ask('read', 'import-job')).toMatchObject({
      state: 'locked',
      begun_at: '1970-01-01T00:00:00.000Z',
      keys_needed: 2,
    });
    const archive = {};
    await ask('update', 'import-job/snapshot', {}, archive);
    await ask('update', 'import-job/server', { address: 'https://old:8200', token: 'theirs' });
    await ask('update', 'import-job/keys', { keys: ['00ff', ' AP8= '] });
    await ask('update', 'import-job/run');
    await ask('delete', 'import-job');
    expect(told).toEqual([
      [archive, 'root'],
      ['https://old:8200', 'theirs', undefined],
      ['00ff', '00ff'],
      ['mine', '10.0.0.1'],
      'stop',
    ]);
  });

  it.each([
    ['snapshot', {}, 'expected the archive of a snapshot as the body of the request'],
    ['server', { address: 'old:8200', token: 't' }, 'address: expected the URL of a server'],
    ['server', { address: 'https://ann:pw@old:8200', token: 't' }, 'address: expected the URL of a server'],
    ['server', { address: 'https://old:8200' }, 'missing token'],
    ['keys', { keys: ['00ff', 'no key!'] }, "'keys[1]' must be a valid hex or base64 string"],
  ])('refuses what does not fit: %s %j', async (path, sent, text) => {
    const { ask, told } = world();
    expect(await ask('update', `import-job/${path}`, sent)).toEqual([400, expect.stringContaining(text)]);
    expect(told).toEqual([]);
  });
});
