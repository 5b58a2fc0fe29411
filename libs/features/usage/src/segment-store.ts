import { formatAllows, tenantOf } from '@coffer/core-records';
import { SerialQueue, inParallel } from '@coffer/kernel';
import { RequestError } from '@coffer/sdk';
import type { NamespaceRef } from '@coffer/sdk';
import { Compaction, abandonedKeys } from './compaction.ts';
import type { RunPart } from './delivery.ts';
import type { UsageDeps } from './deps.ts';
import { LOSSES_BYTES_MAX, LossList, latestLosses } from './losses.ts';
import type { Loss } from './losses.ts';
import { bytesOfSegments, manifestKey, putManifest, readManifest, runsOf, segmentKey } from './manifest.ts';
import type { SegmentRef } from './manifest.ts';
import { RowExpander } from './row.ts';
import { rowsOfSegment } from './segment.ts';
import { budgetOf, diskHasRoom, firstDayOf, namespaceOf, writeIn } from './tally-records.ts';
import type { Budget } from './tally-records.ts';
import { TALLIES, dayOf } from './tally-row.ts';
import type { TallyRef } from './tally-row.ts';

/** A compaction is due at so many runs, or at this share of the budget. */
const RUNS_MAX = 16;
const DUE_SHARE = 7 / 8;

/** A part of a flush, with the room that its tally has. */
interface Arrival {
  readonly part: RunPart;
  readonly namespace: NamespaceRef;
  readonly budget: Budget;
  readonly lacks: 'budget' | 'disk' | undefined;
}

const refsOf = ({ run, firstIndex, segments }: RunPart): readonly SegmentRef[] =>
  segments.map(({ length }, offset) => [run, firstIndex + offset, length]);

/** The part with a note in place of its rows. */
function asLosses(part: RunPart): RunPart {
  const expander = new RowExpander(part.tally);
  const losses = new LossList();
  for (const segment of part.segments)
    for (const row of rowsOfSegment(segment)) losses.add(expander.subjectOf(row), row.lastMs);
  const dropped: readonly Loss[] = [...part.dropped, ...losses.latest()];
  return { ...part, segments: [], dropped };
}

/** On the active node: appends a run for each flush, and merges rarely. All methods throw StorageError. */
export class SegmentStore {
  readonly #deps: UsageDeps;
  /** One at a time, which bounds their memory, and the room that their copies take. */
  readonly #compactions = new SerialQueue();
  /** By `manifestKey`. */
  readonly #due = new Map<string, TallyRef>();

  constructor(deps: UsageDeps) {
    this.#deps = deps;
  }

  /**
   * Stores parts of different tallies. Calls must not overlap.
   *
   * @returns false if the disk had no room for some rows, nor for a note of their loss
   * @throws RequestError `standby` if a restore has lowered the data format. The sender then converts its rows.
   */
  async add(parts: readonly RunPart[]): Promise<boolean> {
    if (parts.length > 0 && !(await formatAllows(this.#deps.barrier, 'tallySegments')))
      throw new RequestError('standby');
    let isNoted = true;
    await inParallel(await this.#admit(parts), async (arrival) => {
      const { part, namespace, lacks } = arrival;
      if (!lacks) return this.#append(arrival, part);
      const compaction = (): Promise<boolean> => new Compaction(this.#deps, namespace, part).run();
      if (lacks === 'budget' && (await this.#compactions.take(compaction))) return;
      if (diskHasRoom(this.#deps, LOSSES_BYTES_MAX)) await this.#append(arrival, asLosses(part));
      else isNoted = false;
    });
    return isNoted;
  }

  /** Merges the tallies that have many runs, or are nearly full. */
  async compactDue(): Promise<void> {
    // One that fails is due again with its next flush, and does not hold up the others for good.
    for (const [key, ref] of this.#due) await this.#compact(ref).finally(() => this.#due.delete(key));
  }

  /** Deletes the expired days of a namespace, and what an interrupted compaction has left. */
  async expire(namespaceId: string): Promise<void> {
    for (const tally of TALLIES) {
      const ref = { namespaceId, tally };
      const { oldestDay = Infinity } = await readManifest(this.#deps.barrier, ref);
      const abandoned = await this.#compactions.take(() => abandonedKeys(this.#deps, ref));
      if (oldestDay < firstDayOf(this.#deps) || abandoned.length > 0) await this.#compact(ref);
    }
  }

  /** Judges the parts one after another, so that no two get the same room. */
  async #admit(parts: readonly RunPart[]): Promise<readonly Arrival[]> {
    const deps = this.#deps;
    const arrivals: Arrival[] = [];
    const bytesByTenant = new Map<string, number>();
    let allBytes = 0;
    for (const part of parts) {
      const namespace = await namespaceOf(deps, part.namespaceId);
      if (!namespace) continue;
      const manifest = await readManifest(deps.barrier, part);
      const budget = await budgetOf(deps, namespace, manifest);
      const [storedBytes, bytes] = [bytesOfSegments(manifest.segments), bytesOfSegments(refsOf(part))];
      const ofTenant = (bytesByTenant.get(tenantOf(namespace)) ?? 0) + bytes;
      // The disk must keep room for a compaction's copy. So the tallies stop well before writes would.
      if (!diskHasRoom(deps, storedBytes + allBytes + bytes)) arrivals.push({ part, namespace, budget, lacks: 'disk' });
      else if (storedBytes + ofTenant > budget.segmentsBytes)
        arrivals.push({ part, namespace, budget, lacks: 'budget' });
      else {
        arrivals.push({ part, namespace, budget, lacks: undefined });
        bytesByTenant.set(tenantOf(namespace), ofTenant);
        allBytes += bytes;
      }
    }
    return arrivals;
  }

  #append({ namespace, budget }: Arrival, part: RunPart): Promise<void> {
    return writeIn(this.#deps, namespace, async (tx) => {
      const before = await readManifest(tx, part);
      // The sender repeats a part whose response was lost.
      if (before.segments.some(([run, index]) => run === part.run && index === part.firstIndex)) return;
      const added = refsOf(part);
      for (const [offset, segment] of added.entries()) {
        const bytes = part.segments[offset];
        if (bytes) tx.put(segmentKey(part, segment), bytes);
      }
      const after = {
        segments: [...before.segments, ...added],
        dropped: latestLosses([...before.dropped, ...part.dropped], firstDayOf(this.#deps), budget.lossesBytes),
        oldestDay: Math.min(before.oldestDay ?? Infinity, dayOf(part.earliestMs)),
      };
      putManifest(tx, part, after);
      const isNearlyFull = bytesOfSegments(after.segments) > budget.segmentsBytes * DUE_SHARE;
      if (isNearlyFull || runsOf(after).length >= RUNS_MAX)
        this.#due.set(manifestKey(part), { namespaceId: part.namespaceId, tally: part.tally });
    });
  }

  /** On a nearly full disk, the tally stays as it is until a later flush or day. */
  async #compact(ref: TallyRef): Promise<void> {
    const namespace = await namespaceOf(this.#deps, ref.namespaceId);
    const nothing = { ...ref, segments: [], dropped: [] };
    if (namespace) await this.#compactions.take(() => new Compaction(this.#deps, namespace, nothing).run());
  }
}
