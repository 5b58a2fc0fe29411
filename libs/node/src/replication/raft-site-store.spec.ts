import { jest } from '@jest/globals';
import { RaftSiteStore } from './raft-site-store.ts';
import type { StoreHost } from './raft-site-store.ts';

it.each([
  ['a snapshot is being installed', { isReplacing: true }],
  ['the disk is nearly full', { reserveLeft: 0.4 }],
])('a secondary commits no replicated write while %s', async (message, change) => {
  const state = { isReplacing: false, reserveLeft: 0.6 };
  const write = jest.fn(() => Promise.resolve({ index: 2 }));
  const raft = { clusterId: () => 'c', self: { nodeId: 'n' }, spaceShortage: () => state, write };
  const store = new RaftSiteStore({ deps: { raft }, isReplacing: () => state.isReplacing } as unknown as StoreHost, 1);
  const position = { wal: 1, timeMs: 0, isFinal: false, keyVersion: '1' };
  const commit = () => store.commit({ position, ops: [{ kind: 'delete', key: 'logical/a' }] });
  await commit();
  Object.assign(state, change);
  await expect(commit()).rejects.toThrow(message);
  expect(write).toHaveBeenCalledTimes(1);
});
