import { jest } from '@jest/globals';
import { encodeJson } from '@coffer/core-records';
import { silentLog } from '@coffer/kernel';
import { stateFormat } from '@coffer/snapshot';
import { ManualClock } from '@coffer/testing';
import type { ReceivedSnapshot } from '../snapshots/site-restore.ts';
import { DATA_FORMAT, MIN_FORMAT } from '../version.ts';
import { checkRestorable } from './check-restorable.ts';
import { UpgradeWindow } from './upgrade-window.ts';
import type { UpgradeWindowDeps } from './upgrade-window.ts';

const OLD = MIN_FORMAT - 1;

interface Cluster {
  /** Of the other member; undefined while it is down. */
  member?: number | undefined;
  readonly holders?: readonly string[];
  readonly marked?: number;
  readonly othersWrite?: boolean;
  readonly compatibility?: 'none';
}

/** The leader of a cluster with old data. */
async function leaderOf(cluster: Cluster) {
  const clock = new ManualClock();
  const holders = cluster.holders ?? [];
  const retry = jest.fn(() => Promise.resolve());
  const window = new UpgradeWindow({
    ...cluster,
    ha: { enabled: true, state: () => ({ role: 'active' }), self: { nodeId: 'a' } },
    barrier: { getParsed: () => undefined },
    formats: { current: () => OLD, lastRead: OLD, holders },
    peers: { members: () => new Map([['b', cluster.member]]), holders: () => holders, refresh: () => undefined },
    markedFormat: () => cluster.marked ?? OLD,
    retry,
    clock,
    log: silentLog,
  } as unknown as UpgradeWindowDeps);
  await window.start();
  return { window, clock, retry };
}

describe('a leader with old data', () => {
  it.each<[string, Cluster, { leads: boolean; handsOver: boolean }]>([
    ['an upgraded member', { member: DATA_FORMAT }, { leads: true, handsOver: false }],
    ['an old member', { member: OLD }, { leads: false, handsOver: true }],
    ['a member of the previous release', { member: MIN_FORMAT }, { leads: false, handsOver: true }],
    ['a member that is down', {}, { leads: false, handsOver: false }],
    ['a member that is down, after a restore', { marked: MIN_FORMAT }, { leads: true, handsOver: false }],
    [
      'the previous release, after a restore',
      { marked: MIN_FORMAT, member: MIN_FORMAT },
      { leads: true, handsOver: false },
    ],
    [
      'a member that holds the format, after a restore',
      { marked: MIN_FORMAT, member: MIN_FORMAT, holders: ['b'] },
      { leads: false, handsOver: true },
    ],
  ])('beside %s', async (_, cluster, expected) => {
    const { window } = await leaderOf(cluster);
    expect({ leads: await window.mayLead(1), handsOver: window.unfitReason !== undefined }).toEqual(expected);
    expect(window.unservedReason(false).includes('stop all nodes')).toBe(!expected.leads);
  });

  it('tries again each second, until it is stopped', async () => {
    const { window, clock, retry } = await leaderOf({});
    await clock.advance(3000);
    window.stop();
    await clock.advance(3000);
    expect(retry).toHaveBeenCalledTimes(3);
  });

  it("waits for a database's standbys in each term", async () => {
    const { window, clock } = await leaderOf({ member: DATA_FORMAT, othersWrite: true });
    expect(await window.mayLead(1)).toBe(false);
    await clock.advance(5000);
    expect([await window.mayLead(1), await window.mayLead(2)]).toEqual([true, false]);
  });
});

describe('a restore', () => {
  async function check(cluster: Cluster, format: number, record?: object, hasKeys = true) {
    const { window } = await leaderOf(cluster);
    const barrier = {
      exportKeyringOf: () => (hasKeys ? new Uint8Array(1) : undefined),
      decryptFrom: (_keys: unknown, _key: string, envelope: Uint8Array) => envelope,
    };
    const snapshot = { meta: { Format: stateFormat(format) }, compatibilityRecord: record && encodeJson(record) };
    return checkRestorable(window, barrier, snapshot as ReceivedSnapshot);
  }
  const LEGACY = { previousRelease: 'legacy' };

  it('is refused for the rules of 0.3, unless the setting or the record says "none"', async () => {
    await expect(check({}, MIN_FORMAT, LEGACY)).rejects.toThrow('the snapshot may depend on the rules');
    expect(await check({ compatibility: 'none' }, MIN_FORMAT, LEGACY)).toBeUndefined();
    expect(await check({}, 3, { ...LEGACY, setting: { value: 'none' } })).toBeUndefined();
  });

  it('is refused without its keys where its format is enough to know', async () => {
    await expect(check({}, 3, undefined, false)).rejects.toThrow('compatibility = "none"');
    await expect(check({ holders: ['b'] }, OLD, LEGACY, false)).rejects.toThrow('hold_data_format is set on b');
    expect(await check({ holders: ['b'] }, MIN_FORMAT, undefined, false)).toBeUndefined();
  });

  it('warns of a record that only its keys decrypt', async () => {
    expect(await check({}, MIN_FORMAT, LEGACY, false)).toContain('unsealing needs compatibility = "none"');
  });
});
