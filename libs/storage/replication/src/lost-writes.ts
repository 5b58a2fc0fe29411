import { sleep } from '@coffer/kernel';
import { forkOf } from './history.ts';
import type { Fork, SiteDeps } from './ports.ts';
import { SET_KEY, enabledSite, isSiteLocal } from './records.ts';
import type { Timeline } from './records.ts';

const KEYS_MAX = 500_000;
const READ_BYTES = 1 << 20;
/** Raft's heartbeats share the event loop. */
const OPS_PER_TURN = 2000;

type Deps = Pick<SiteDeps, 'store' | 'clock'>;

/** Whether a storage key holds users' data, which a fork can lose. */
export const canBeLost = (key: string): boolean => !isSiteLocal(key) && key !== SET_KEY;

async function readLog({ store, clock }: Deps, after: number): Promise<Pick<Fork, 'written' | 'isLogComplete'>> {
  const written = new Map<string, { writes: number; deletes: number }>();
  const end = store.appliedIndex();
  let count = 0;
  for (let read = after; read < end;) {
    const entries = store.log.read(read, end, READ_BYTES);
    if (!entries?.length || written.size > KEYS_MAX) return { written, isLogComplete: false };
    for (const { index, ops } of entries) {
      read = index;
      for (const { key, kind } of ops.filter((op) => canBeLost(op.key))) {
        const counts = written.get(key) ?? { writes: 0, deletes: 0 };
        counts[kind === 'delete' ? 'deletes' : 'writes']++;
        written.set(key, counts);
        if (++count % OPS_PER_TURN === 0) await sleep(clock, 1);
      }
    }
  }
  return { written, isLogComplete: true };
}

/** Finds where this site left the history of a primary, and reads its log from there on. */
export async function readFork(deps: Deps, other: readonly Timeline[]): Promise<Fork> {
  const records = deps.store.records();
  const { set, position } = records;
  const wal = set && position && forkOf(set.history, position.wal, other);
  const unread: Fork = {
    wal,
    // A site that was not the primary may have received writes later than its position says.
    endMs: position && enabledSite(records)?.formerPrimary ? position.timeMs : deps.clock.nowMs(),
    isPromotion: false,
    written: new Map(),
    isLogComplete: false,
  };
  if (!set || wal === undefined) return unread;
  const [shared, next] = other.slice(other.findLastIndex(({ id }) => set.history.some((own) => own.id === id)));
  const fork = { ...unread, isPromotion: next?.start === wal && next.generation !== shared?.generation };
  // A WAL number maps to a Raft index only on the site that wrote it.
  const since = set.history.slice(set.history.findLastIndex(({ start }) => start <= wal));
  const [first] = since;
  if (!first || first.start > wal || since.some(({ siteId }) => siteId !== enabledSite(records)?.id)) return fork;
  return { ...fork, ...(await readLog(deps, wal - first.offset)) };
}
