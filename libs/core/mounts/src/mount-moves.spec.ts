import { encodeJson } from '@coffer/core-records';
import { ManualClock, TestStore } from '@coffer/testing';
import { MountMoves } from './mount-moves.ts';
import type { MoveRecord } from './mount-moves.ts';
import { MOVE_RECORDS } from './mount-record.ts';

it("keeps the outcome of a tenant's move, however many moves another tenant makes", async () => {
  const [store, clock] = [new TestStore(), new ManualClock()];
  const transactor = store.transactor();
  const moves = new MountMoves({ barrier: store, transactor, clock });
  const idOf = (at: number): string => String(at).padStart(36, '0');
  const move = (at: number, namespace: string): MoveRecord => ({
    id: idOf(at),
    sourceMount: `${namespace}/kv/`,
    targetMount: `${namespace}/other/`,
    namespaceIds: ['abcdef', 'abcdef'],
    mountUuid: 'u',
    status: 'success',
    endedMs: clock.nowMs() - 2000 + at,
  });
  await transactor.run((tx) => {
    for (let at = 0; at <= 1000; at++)
      tx.put(MOVE_RECORDS + idOf(at), encodeJson(move(at, at === 0 ? 'blue' : `red/${String(at)}`)));
  });
  await moves.end(move(1001, 'red'), 'success');
  expect([(await moves.get(idOf(0)))?.status, await moves.get(idOf(1))]).toEqual(['success', undefined]);
});
