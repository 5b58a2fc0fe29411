import { isLong, testSeed } from '@coffer/testing';
import { SET_KEY } from '../records.ts';
import { runSchedule } from './schedules.fixture.ts';
import type { Surroundings } from './sim-cluster.fixture.ts';

const SEEDS = Number(process.env['REPLICATION_SEEDS'] ?? (isLong ? 30 : 10));
const HUNT_SEEDS = 200;
const TIMEOUT_MS = 300_000 + SEEDS * 5000;

const NOT_A_STATE = /the copy is not the state/;

/** Each with what must find it. */
const PLANTED: Readonly<Record<string, readonly [RegExp, Surroundings['decorate']]>> = {
  'a position is stored apart from its batches': [
    NOT_A_STATE,
    (store) => ({
      ...store,
      async commit({ ops = [], ...rest }) {
        if (ops.length > 0) await store.commit({ ops });
        return store.commit(rest);
      },
    }),
  ],
  'a secondary activates its services': [
    NOT_A_STATE,
    (store, cluster) => {
      if (store.records().position) cluster.write({ 'lease/expired': 'revoked' }).catch(() => undefined);
      return store;
    },
  ],
  'a secondary keeps stale keys': [
    /cannot be decrypted/,
    (store) => ({ ...store, importKeys: () => Promise.resolve(true) }),
  ],
  'a demotion does not stop writes': [
    /acknowledged write is lost|the copy is not the state/,
    (store) => ({ ...store, allowWrites: () => store.allowWrites(true) }),
  ],
  'a demotion does not wait for writes under way': [
    /acknowledged write is lost|the copy is not the state/,
    (store) => ({
      ...store,
      commit: (change) =>
        Object.keys(change).length === 0 ? Promise.resolve(store.appliedIndex()) : store.commit(change),
    }),
  ],
  'a new leader begins no timeline': [
    /the copy is not the state|do not come to one state/,
    (store) => ({
      ...store,
      commit({ set, ...rest }) {
        const isElection = store.records().site?.mode === 'primary' && set?.history !== store.records().set?.history;
        return store.commit(isElection || set === undefined ? rest : { ...rest, set });
      },
    }),
  ],
  'a site gains rank by promoting itself again': [
    /fenced by a site that never took over/,
    (store) => ({
      ...store,
      commit(change) {
        const { set, rotatesKey } = change;
        if (!rotatesKey || !set?.lineage) return store.commit(change);
        const { generation } = set.lineage;
        const predecessors = set.sites.map(({ id }) => ({ siteId: id, generation: generation - 1 }));
        return store.commit({ ...change, set: { ...set, lineage: { ...set.lineage, predecessors } } });
      },
    }),
  ],
  'a stored handover keeps strict on': [
    /strict stays on after a disaster/,
    (store) => ({
      ...store,
      commit(change) {
        const { set, position } = store.records();
        if (!change.set || !set || !position?.isFinal) return store.commit(change);
        return store.commit({ ...change, set: { ...change.set, config: set.config } });
      },
    }),
  ],
  'a gap in the log is passed over': [
    NOT_A_STATE,
    (store) => ({
      ...store,
      log: {
        ...store.log,
        read: (after, ...more) => store.log.read(after, ...more) ?? [{ index: after + 1, ops: [] }],
      },
    }),
  ],
  'deletions are not copied': [
    NOT_A_STATE,
    (store) => ({
      ...store,
      commit: ({ ops = [], ...rest }) =>
        store.commit({ ...rest, ops: ops.filter((op) => op.kind === 'put' || op.key === SET_KEY) }),
    }),
  ],
};

describe('three sites under faults', () => {
  it(
    'keep copies that the primary had, lose no write in a switchover, and come to one state',
    async () => {
      const failed: string[] = [];
      for (let seed = testSeed(0); seed < testSeed(SEEDS); seed++)
        for (const violation of await runSchedule(seed)) failed.push(`seed ${String(seed)}: ${violation}`);
      expect(failed).toEqual([]);
    },
    TIMEOUT_MS,
  );

  // These test the simulation itself. CI runs them all.
  it.each(Object.entries(PLANTED).slice(0, isLong ? Infinity : 1))(
    'show it when %s',
    async (_, [finding, decorate]) => {
      let found: string | undefined;
      for (let seed = 0; seed < HUNT_SEEDS && !found; seed++)
        found = (await runSchedule(seed, decorate)).find((violation) => finding.test(violation));
      expect(found).toMatch(finding);
    },
    TIMEOUT_MS,
  );
});
