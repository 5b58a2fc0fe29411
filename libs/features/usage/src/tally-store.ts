import { encodeJson, parseFrozen } from '@coffer/core-records';
import { SerialQueue, confirmedMs, inParallel, sleep } from '@coffer/kernel';
import { NEVER_ABORTED, ROOT_NAMESPACE } from '@coffer/sdk';
import type { Transaction } from '@coffer/storage';
import { BUCKETS_AT_ONCE, addToBucket, bucketKeys } from './bucket-store.ts';
import { EMPTY_BUCKET, talliesPrefix } from './bucket.ts';
import type { BucketAddition } from './bucket.ts';
import { decodePart } from './delivery.ts';
import type { Delivery } from './delivery.ts';
import type { UsageDeps } from './deps.ts';
import {
  CLOCK_TOLERANCE_MS,
  LEDGER_RECORD,
  ROUND_RECORD,
  bounded,
  silentSites,
  withCheckpoint,
  withGaps,
  withLostSessions,
  withOverflow,
} from './ledger.ts';
import type { Gap, Ledger, Session } from './ledger.ts';
import { SegmentStore } from './segment-store.ts';
import { DAY_MS, dayOf, firstKeptDay } from './tally-row.ts';

/** The call by which a node has the active node begin a round. */
export const ROUND_CALL = 'usage/begin-round';

/** How long a report waits for the other nodes. */
const ROUND_MS_MAX = 3000;
/** A node that is down would delay every report. One that is up may lag behind concurrent reports. */
const MISSED_ROUNDS_MAX = 3;
const ROUND_CHECK_MS = 20;
const BUILT_IN_POLICIES: readonly string[] = ['default', 'root'];

type Reader = Pick<Transaction, 'getParsed'>;

export const readLedger = async (reader: Reader): Promise<Ledger | undefined> =>
  (await reader.getParsed(LEDGER_RECORD, parseFrozen)) as Ledger | undefined;

export const readRound = async (reader: Reader): Promise<number> =>
  ((await reader.getParsed(ROUND_RECORD, parseFrozen)) as number | undefined) ?? 0;

/** No request of a delivery came before this time. */
function earliestMsOf({ additions, parts = [], sentMs }: Delivery): number {
  const times = [
    ...parts.map(({ earliestMs }) => earliestMs),
    ...additions.flatMap(({ rows }) => rows.map(({ firstMs }) => firstMs)),
    ...additions.flatMap(({ dropped }) => dropped.map(([, lastMs]) => lastMs)),
  ];
  return times.reduce((least, timeMs) => Math.min(least, timeMs), sentMs);
}

/** The stored tallies and their ledger. Only the active node writes them. All methods throw StorageError. */
export class TallyStore {
  readonly #deps: UsageDeps;
  readonly #deliveries = new SerialQueue();
  readonly #segments: SegmentStore;
  #expiredDay: number | undefined;

  constructor(deps: UsageDeps) {
    this.#deps = deps;
    this.#segments = new SegmentStore(deps);
  }

  /** A delivery that is repeated after a failure may count twice, which makes nothing look unused. */
  async receive(delivery: Delivery): Promise<void> {
    const { additions, parts = [], checkpoint, sentMs } = delivery;
    const nowMs = this.#deps.clock.nowMs();
    const results = await this.#deliveries.take(async () => [
      await this.#addToBuckets(additions),
      await this.#segments.add(parts.map(decodePart)),
    ]);
    // The ledger has a bounded size, so it can note what a nearly full disk has no room for.
    if (results.includes(false))
      await this.#changeLedger((ledger) => withOverflow(ledger, earliestMsOf(delivery), Math.max(sentMs, nowMs) + 1));
    if (!checkpoint) return;
    const fromMs = Math.min(checkpoint.session.storedMs, nowMs);
    const isSkewed = Math.abs(sentMs - nowMs) > CLOCK_TOLERANCE_MS;
    const skew: Gap[] = isSkewed ? [{ reason: 'clock', fromMs, toMs: nowMs }] : [];
    await this.#changeLedger((ledger) => withGaps(withCheckpoint(ledger, checkpoint), skew));
  }

  /** The state may lack writes, and so the requests since the ledger's last change. */
  noteRollback(): Promise<void> {
    const toMs = this.#deps.clock.nowMs();
    return this.#changeLedger((ledger) => {
      const fromMs = Math.min(ledger.updatedMs, ...ledger.sessions.map(({ storedMs }) => storedMs));
      return withGaps(ledger, [{ reason: 'rollback', fromMs, toMs }]);
    });
  }

  /** Each node responds by storing what it has counted. The record reaches performance secondaries, too. */
  async beginRound(): Promise<void> {
    await this.endLostSessions();
    await this.#deps.transactor.run(async (tx) => tx.put(ROUND_RECORD, encodeJson((await readRound(tx)) + 1)));
  }

  /**
   * On any node: has all others store what they have counted, and waits a few seconds at most.
   *
   * @param round the next one
   * @throws RequestError `standby`
   */
  async collect(ownSessionId: string, round: number): Promise<void> {
    const { activeNode, barrier, clock, sites } = this.#deps;
    const awaits = async (oldestRound: number): Promise<boolean> => {
      const ledger = await readLedger(barrier);
      if (!ledger) return false;
      const others = ledger.sessions.filter(({ id }) => id !== ownSessionId);
      const isBehind = (session: Session): boolean => session.round < round && session.round >= oldestRound;
      return others.some(isBehind) || silentSites(others, sites.others()).some(({ isServing }) => isServing);
    };
    if (!(await awaits(0))) return;
    await activeNode.ask(ROUND_CALL, NEVER_ABORTED);
    const deadlineMs = clock.monotonicMs() + ROUND_MS_MAX;
    while ((await awaits(round - MISSED_ROUNDS_MAX)) && clock.monotonicMs() < deadlineMs)
      await sleep(clock, ROUND_CHECK_MS);
  }

  /** Ends the sessions of nodes that have left the cluster, and of sites that no longer serve. */
  async endLostSessions(): Promise<void> {
    const { barrier, clock, otherNodes, sites } = this.#deps;
    const nowMs = clock.nowMs();
    const memberIds = [otherNodes, ...otherNodes.list()].map(({ nodeId }) => nodeId);
    const isLost = ({ siteId, nodeId, storedMs }: Session): boolean => {
      if (siteId === sites.own().id) return !memberIds.includes(nodeId);
      // The members of another site are not known here. Its nodes store every few minutes, even if they are idle.
      return nowMs - storedMs > DAY_MS || !sites.others().some(({ id, isServing }) => id === siteId && isServing);
    };
    if ((await readLedger(barrier))?.sessions.some(isLost))
      await this.#changeLedger((ledger) => withLostSessions(ledger, isLost, nowMs));
  }

  /** Merges the tallies that are due. Once a day, it deletes the days that have expired. */
  async compact(): Promise<void> {
    const { clock, namespaces } = this.#deps;
    await this.#segments.compactDue();
    const today = dayOf(confirmedMs(clock));
    if (today === this.#expiredDay) return;
    for await (const { id: namespaceId } of namespaces.within(ROOT_NAMESPACE)) {
      await this.#segments.expire(namespaceId);
      for await (const keys of bucketKeys(this.#deps, talliesPrefix(namespaceId)))
        for (const key of keys)
          await this.#deliveries.take(() => addToBucket(this.#deps, { ...EMPTY_BUCKET, key, namespaceId }));
    }
    this.#expiredDay = today;
  }

  /** @returns false if the disk had no room for some */
  async #addToBuckets(additions: readonly BucketAddition[]): Promise<boolean> {
    let hasRoom = true;
    const add = async (addition: BucketAddition): Promise<void> => {
      if (!(await addToBucket(this.#deps, addition))) hasRoom = false;
    };
    await inParallel(additions, add, BUCKETS_AT_ONCE);
    return hasRoom;
  }

  async #changeLedger(change: (ledger: Ledger) => Ledger): Promise<void> {
    const { clock, transactor } = this.#deps;
    await transactor.run(async (tx) => {
      const before = (await readLedger(tx)) ?? (await this.#newLedger());
      const nowMs = clock.nowMs();
      const after = bounded(change(before), nowMs, firstKeptDay(confirmedMs(clock)));
      tx.put(LEDGER_RECORD, encodeJson({ ...after, updatedMs: nowMs }));
    });
  }

  async #newLedger(): Promise<Ledger> {
    const { clock, namespaces, policies, router } = this.#deps;
    const wasEmpty =
      router.all(ROOT_NAMESPACE).every(({ builtIn }) => builtIn !== undefined) &&
      (await policies.list(ROOT_NAMESPACE)).every((name) => BUILT_IN_POLICIES.includes(name)) &&
      (await namespaces.childNames(ROOT_NAMESPACE)).length === 0;
    const nowMs = clock.nowMs();
    return { sinceMs: nowMs, wasEmpty, updatedMs: nowMs, sessions: [], gaps: [] };
  }
}
