import type { NamespaceRef } from '@coffer/sdk';
import { StorageError } from '@coffer/storage';
import type { Transaction } from '@coffer/storage';
import type { UsageDeps } from './deps.ts';
import { Eviction } from './eviction.ts';
import { LossList, latestLosses } from './losses.ts';
import {
  SEGMENT_OVERHEAD_BYTES,
  bytesOfSegments,
  manifestKey,
  putManifest,
  readManifest,
  segmentKey,
  segmentsPrefix,
} from './manifest.ts';
import type { Manifest, SegmentRef } from './manifest.ts';
import { mergeRuns } from './merge-runs.ts';
import type { Addition } from './pending-uses.ts';
import { RowExpander } from './row.ts';
import type { Row } from './row.ts';
import { SegmentWriter } from './segment.ts';
import { budgetOf, diskHasRoom, firstDayOf, storedRuns, writeIn } from './tally-records.ts';
import type { Budget } from './tally-records.ts';
import { dayOf } from './tally-row.ts';
import type { Tally, TallyRef } from './tally-row.ts';

/** The share of its budget that a tally keeps. The rest is room for flushes until the next compaction. */
const KEPT_SHARE = 3 / 4;
const SEGMENTS_IN_TRANSACTION = 4;
export const RUN_ID_LENGTH = 10;

const keysOf = (reader: Pick<Transaction, 'keys'>, prefix: string): Promise<string[]> | string[] =>
  reader.keys({ from: prefix, to: `${prefix}~` });

/** The segments of a compaction that did not finish. Call it only while none is running. */
export async function abandonedKeys({ barrier }: UsageDeps, ref: TallyRef): Promise<readonly string[]> {
  // Listing comes first, since a flush writes its segments together with the manifest.
  const keys = await keysOf(barrier, segmentsPrefix(ref));
  if (keys.length === 0) return [];
  const { segments } = await readManifest(barrier, ref);
  const inUse = new Set([manifestKey(ref), ...segments.map((segment) => segmentKey(ref, segment))]);
  return keys.filter((key) => !inUse.has(key));
}

/**
 * Replaces the runs of one tally by their sum, without expired days and within its budget. Flushes and reports go on
 * meanwhile. The new run counts from the last transaction on, which also deletes the old ones.
 */
export class Compaction {
  readonly #deps: UsageDeps;
  readonly #namespace: NamespaceRef;
  readonly #added: Addition;
  readonly #run: string;
  readonly #firstDay: number;
  readonly #expander: RowExpander<Tally>;
  readonly #eviction = new Eviction();
  readonly #losses = new LossList();
  readonly #segments: SegmentRef[] = [];
  readonly #unwritten = new Map<string, Uint8Array>();
  #oldestDay = Infinity;

  /** @param added names the tally. Its rows, if any, compete for the room with the stored ones. */
  constructor(deps: UsageDeps, namespace: NamespaceRef, added: Addition) {
    this.#deps = deps;
    this.#namespace = namespace;
    this.#added = added;
    this.#run = deps.random.base62(RUN_ID_LENGTH);
    this.#firstDay = firstDayOf(deps);
    this.#expander = new RowExpander(added.tally);
  }

  /** @returns false if the disk has no room for the copy. The tally is then as it was. @throws StorageError */
  async run(): Promise<boolean> {
    const deps = this.#deps;
    const abandoned = await abandonedKeys(deps, this.#added);
    await deps.transactor.run((tx) => abandoned.forEach((key) => tx.delete(key)));

    const before = await readManifest(deps.barrier, this.#added);
    const budget = await budgetOf(deps, this.#namespace, before);
    const keptBytes = budget.segmentsBytes * KEPT_SHARE;
    const inputBytes = this.#added.segments.reduce((sum, { length }) => sum + length, bytesOfSegments(before.segments));
    if (inputBytes > keptBytes || !diskHasRoom(deps, inputBytes)) {
      const outputBytes = Math.min(await this.#measure(before), keptBytes);
      if (outputBytes > 0 && !diskHasRoom(deps, outputBytes)) return false;
      await this.#eviction.shrinkTo(keptBytes);
    }
    await this.#copy(before, budget);
    await writeIn(deps, this.#namespace, (tx) => this.#commit(tx, before, budget));
    return true;
  }

  #rows(before: Manifest): AsyncIterable<readonly Row[]> {
    const runs = [...storedRuns(this.#deps, this.#added, before), this.#added.segments];
    return mergeRuns(this.#added.tally, runs, this.#firstDay);
  }

  /** Tells the eviction of all rows. @returns their bytes */
  async #measure(before: Manifest): Promise<number> {
    const writer = new SegmentWriter();
    let allBytes = 0;
    for await (const rows of this.#rows(before))
      for (const row of rows) {
        const bytes = writer.add(row);
        this.#eviction.add(this.#expander.subjectOf(row), row.lastMs, bytes);
        allBytes += bytes;
        if (writer.isFull) writer.take();
      }
    return allBytes;
  }

  async #copy(before: Manifest, budget: Budget): Promise<void> {
    const writer = new SegmentWriter();
    let freeBytes = budget.segmentsBytes - SEGMENT_OVERHEAD_BYTES;
    for await (const rows of this.#rows(before)) {
      for (const row of rows) {
        const subject = this.#expander.subjectOf(row);
        // The eviction only estimates: a row grows if the one before it is dropped.
        if (freeBytes <= 0 || this.#eviction.evicts(subject, row.lastMs)) {
          this.#losses.add(subject, row.lastMs);
          continue;
        }
        freeBytes -= writer.add(row);
        this.#oldestDay = Math.min(this.#oldestDay, row.runs[0]?.[0] ?? Infinity);
        if (writer.isFull) this.#addSegment(writer.take());
      }
      if (this.#unwritten.size < SEGMENTS_IN_TRANSACTION) continue;
      await writeIn(this.#deps, this.#namespace, (tx) => Promise.resolve(this.#putSegments(tx)));
      this.#unwritten.clear();
    }
    if (writer.bytes > 0) this.#addSegment(writer.take());
  }

  #addSegment(bytes: Uint8Array): void {
    const segment: SegmentRef = [this.#run, this.#segments.length, bytes.length];
    this.#segments.push(segment);
    this.#unwritten.set(segmentKey(this.#added, segment), bytes);
  }

  #putSegments(tx: Transaction): void {
    for (const [key, bytes] of this.#unwritten) tx.put(key, bytes);
  }

  async #commit(tx: Transaction, before: Manifest, budget: Budget): Promise<void> {
    const ref = this.#added;
    const present = await readManifest(tx, ref);
    const replaced = new Set(before.segments.map((segment) => segmentKey(ref, segment)));
    const flushed = present.segments.filter((segment) => !replaced.has(segmentKey(ref, segment)));
    this.#putSegments(tx);
    const written = await keysOf(tx, segmentsPrefix(ref) + this.#run);
    // A restore, or another active node in between, may have replaced the old runs or deleted the new one.
    if (written.length !== this.#segments.length || present.segments.length - flushed.length !== replaced.size)
      throw new StorageError('conflict', 'the usage tallies changed while they were merged');

    for (const key of replaced) tx.delete(key);
    const losses = [...present.dropped, ...ref.dropped, ...this.#losses.latest()];
    const dropped = latestLosses(losses, this.#firstDay, budget.lossesBytes);
    // The runs that were flushed meanwhile are of today or yesterday, unless a node's clock was behind.
    const flushedDay = flushed.length > 0 ? dayOf(this.#deps.clock.nowMs()) - 1 : Infinity;
    const oldestDay = Math.min(this.#oldestDay, flushedDay, ...dropped.map(([, lastMs]) => dayOf(lastMs)));
    putManifest(tx, ref, { segments: [...this.#segments, ...flushed], dropped, oldestDay });
  }
}
