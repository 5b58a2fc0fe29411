import { silentLog, systemClock } from '@coffer/kernel';
import type { Entry, Message, Raft, Ready } from 'raft-ts';
import type { LevelDisk } from '../../disk/level-disk.ts';
import { encodeBatch } from '../../disk/payload.codec.ts';
import { heartbeat } from '../../transport/test-transport.fixture.ts';
import { noFigures } from '../node-figures.ts';
import { RaftDriver } from './raft-driver.ts';
import type { DriverHooks } from './raft-driver.ts';

const READY: Ready = {
  entries: [],
  mustSync: true,
  earlyMessages: [],
  messages: [],
  committed: [],
  readStates: [],
};

/** A driver whose raft has something to be written, on a disk whose write ends when it is told to. */
function driverOnSlowDisk(
  more: Partial<Ready> = {},
  role = 'follower',
): {
  readonly applied: number[];
  readonly told: { readonly appliedTo: number };
  readonly driver: RaftDriver;
  readonly asks: (ready: Partial<Ready>) => void;
  readonly heard: Message[];
  readonly writeEnds: () => void;
} {
  const heard: Message[] = [];
  const applied: number[] = [];
  const told = { appliedTo: 0 };
  let ready = true;
  let next: Ready = { ...READY, ...more };
  const raft = {
    status: () => ({ role, leader: 1, term: 1 }),
    hasReady: () => ready,
    ready: () => ((ready = false), next),
    appliedTo: (index: number) => void (told.appliedTo = index),
    advance: () => undefined,
    step: (message: Message) => void heard.push(message),
  } as unknown as Raft;
  const write = Promise.withResolvers<void>();
  const disk = {
    behind: false,
    get applied() {
      return applied.at(-1) ?? 0;
    },
    apply: (index: number) => void applied.push(index),
    commit: () => write.promise,
    log: { count: 0, bytes: 0 },
  } as unknown as LevelDisk;
  const nothing = (): undefined => undefined;
  const hooks: DriverHooks = {
    propose: nothing,
    standing: nothing,
    applied: nothing,
    members: nothing,
    replaced: nothing,
    restored: nothing,
    readState: nothing,
    send: nothing,
    sendSnapshot: nothing,
    outdated: nothing,
    diverged: nothing,
    failed: nothing,
  };
  const driver = new RaftDriver({
    raft,
    disk,
    clock: { ...systemClock, monotonicMs: () => 0 },
    log: silentLog,
    hooks,
    limits: { entriesMax: 100, bytesMax: 1 << 20 },
    figures: noFigures(),
  });
  return {
    applied,
    told,
    driver,
    heard,
    asks: (asked) => {
      ready = true;
      next = { ...READY, ...asked };
      driver.wake();
    },
    writeEnds: () => {
      ready = true;
      next = READY;
      write.resolve();
    },
  };
}

describe('a driver whose disk takes its time', () => {
  it('takes in so many messages meanwhile, and more when the write is done', async () => {
    const { driver, heard, writeEnds } = driverOnSlowDisk();
    driver.wake();
    await new Promise((resolve) => setTimeout(resolve, 10));
    for (let round = 1; round <= 20_000; round++) driver.hear(heartbeat(2, 1, round));
    expect(heard).toHaveLength(16_384);
    writeEnds();
    await new Promise((resolve) => setTimeout(resolve, 10));
    driver.hear(heartbeat(2, 1, 20_001));
    expect(heard).toHaveLength(16_385);
    driver.halt();
  });

  const entry = (index: number): Entry => ({ kind: 'data', term: 1, index, data: encodeBatch([]) });
  const turn = (): Promise<void> => new Promise((resolve) => setImmediate(resolve));
  const hardState = { term: 1, vote: 1, commit: 2 };
  const both = { hardState, committed: [entry(1), entry(2)], entries: [entry(3)] };

  it.each<readonly [string, Partial<Ready>, string, number[]]>([
    ['a leader applies committed entries while it writes later ones', both, 'leader', [1, 2]],
    ['it does not apply entries that are not on its disk', { ...both, entries: [entry(2)] }, 'leader', []],
    ['nor as its reign begins', { ...both, status: { role: 'leader', leader: 1, term: 1 } }, 'leader', []],
    ['nor entries of its own', { ...both, committed: [entry(1), { kind: 'empty', term: 1, index: 2 }] }, 'leader', []],
    ['a follower writes first', both, 'follower', []],
  ])('%s', async (_, ready, role, meanwhile) => {
    const { driver, applied, told, writeEnds } = driverOnSlowDisk(ready, role);
    driver.wake();
    await turn();
    // The write may cut the log up to what is applied: raft must know that before.
    expect([applied, told.appliedTo]).toEqual([meanwhile, meanwhile.at(-1) ?? 0]);
    writeEnds();
    await turn();
    expect(applied).toEqual([1, 2]);
    driver.halt();
  });

  it('spares no round while others have heard of a commit that is not applied here', async () => {
    const first = { hardState: { ...hardState, commit: 4 }, committed: [1, 2, 3, 4].map(entry), mustSync: false };
    const { driver, asks, writeEnds } = driverOnSlowDisk(first, 'leader');
    driver.wake();
    await turn();
    expect(driver.sparesRound()).toBe(true);
    asks({ hardState: { ...hardState, commit: 5 }, committed: [entry(5)], entries: [entry(5)] });
    await turn();
    expect(driver.sparesRound()).toBe(false);
    writeEnds();
    await turn();
    expect(driver.sparesRound()).toBe(true);
    driver.halt();
  });
});
