import { Readable } from 'node:stream';
import { silentLog } from '@coffer/kernel';
import type { LevelDisk } from '../../disk/level-disk.ts';
import { decodePayload, type Payload } from '../../disk/payload.codec.ts';
import { encodeSnapshot } from '../../disk/snapshot.codec.ts';
import { RestoreRunner } from './restore-runner.ts';

function world() {
  const state = { term: 0, restore: { attempt: 7, sequence: 1 } as LevelDisk['restore'] };
  const proposed: Payload[] = [];
  const runner = new RestoreRunner({
    disk: () => ({ restore: state.restore, root: 0 }) as LevelDisk,
    activeTerm: () => state.term,
    propose: (data) => {
      proposed.push(decodePayload(data));
      return Promise.resolve({ index: 9 });
    },
    hold: () => undefined,
    entryBytesMax: 1 << 20,
    log: silentLog,
  });
  return { state, proposed, runner };
}

describe('a restore that the former active node left unfinished', () => {
  it('is given up by the next one, which asks once', () => {
    const { state, proposed, runner } = world();
    runner.tend();
    expect(proposed).toEqual([]);
    state.term = 3;
    runner.tend();
    runner.tend();
    expect(proposed).toEqual([{ kind: 'restore', step: { kind: 'abandon', attempt: 7 } }]);
    state.term = 5;
    runner.tend();
    expect(proposed).toHaveLength(2);
  });

  it('is nothing to give up where there is none', () => {
    const { state, proposed, runner } = world();
    state.term = 3;
    state.restore = undefined;
    runner.tend();
    expect(proposed).toEqual([]);
  });
});

describe('a restore fails', () => {
  const membership = { voters: [], votersOutgoing: [], learners: [], learnersNext: [] };
  const header = { clusterId: 'c', index: 1, term: 1, leaderTerm: 1, members: { membership, list: [], nextPeer: 1 } };
  const pages = () => Readable.from([[['key', Buffer.from('value')]]]);

  it('for a Raft snapshot that contains an unfinished restore', async () => {
    const { state, proposed, runner } = world();
    state.term = 3;
    const contents = () => encodeSnapshot(header, pages(), { attempt: 1, sequence: 1, pages: pages() });
    await expect(runner.run(contents, [], [])).rejects.toThrow('an internal Raft snapshot, not a backup');
    expect(proposed).toEqual([]);
  });

  it('if its last entry commits without replacing the state', async () => {
    const { state, proposed, runner } = world();
    state.term = 3;
    await expect(runner.run(() => encodeSnapshot(header, pages()), [], [])).rejects.toThrow('the restore was aborted');
    expect(proposed.slice(-2)).toMatchObject([{ step: { kind: 'switch' } }, { step: { kind: 'abandon' } }]);
  });
});
