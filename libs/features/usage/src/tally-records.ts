/* What all writers and readers of the tallies' records do alike. All functions throw StorageError. */
import { confirmedMs } from '@coffer/kernel';
import { ROOT_NAMESPACE } from '@coffer/sdk';
import type { NamespaceRef } from '@coffer/sdk';
import { StorageError } from '@coffer/storage';
import type { Transaction } from '@coffer/storage';
import type { UsageDeps } from './deps.ts';
import { LOSSES_BYTES_MAX } from './losses.ts';
import { bytesOfSegments, runsOf, segmentKey } from './manifest.ts';
import type { Manifest, SegmentRef } from './manifest.ts';
import type { SortedRun } from './merge-runs.ts';
import { firstKeptDay } from './tally-row.ts';
import type { TallyRef } from './tally-row.ts';

const TALLY_BYTES_MAX = 64 * 2 ** 20;

/** What one tally may store. */
export interface Budget {
  readonly segmentsBytes: number;
  readonly lossesBytes: number;
}

/** Days before it have expired. A jump of the clock expires none. */
export const firstDayOf = ({ clock }: UsageDeps): number => firstKeptDay(confirmedMs(clock));

/** Whether a write of so many bytes leaves the reserve of every voter's disk alone. */
export const diskHasRoom = ({ barrier }: UsageDeps, bytes: number): boolean => !barrier.spaceShortage?.(bytes);

/** Undefined for one that was deleted, with its tallies. */
export const namespaceOf = async ({ namespaces }: UsageDeps, id: string): Promise<NamespaceRef | undefined> =>
  id === ROOT_NAMESPACE.id ? ROOT_NAMESPACE : namespaces.byId(id);

/** Runs a transaction, unless the namespace was deleted. */
export function writeIn(
  deps: UsageDeps,
  namespace: NamespaceRef,
  write: (tx: Transaction) => Promise<void>,
): Promise<void> {
  return deps.transactor.run(async (tx) => {
    if (namespace === ROOT_NAMESPACE || (await deps.namespaces.isThere(tx, namespace))) await write(tx);
  });
}

/**
 * A tally may take half of what the others under its quota leave (a dynamic threshold). The other half is room for
 * their growth, and for the copy that its compaction makes.
 */
export async function budgetOf(deps: UsageDeps, namespace: NamespaceRef, { segments }: Manifest): Promise<Budget> {
  const roomBytes = await deps.tenantQuotas().tallyRoomBytes(namespace, bytesOfSegments(segments));
  const segmentsBytes = Math.min(TALLY_BYTES_MAX, roomBytes / 2);
  return { segmentsBytes, lossesBytes: Math.min(LOSSES_BYTES_MAX, segmentsBytes / 8) };
}

/** Reading one throws StorageError `conflict` if a compaction or a restore has deleted a segment meanwhile. */
export function storedRuns({ barrier }: UsageDeps, ref: TallyRef, manifest: Manifest): SortedRun[] {
  async function* read(segments: readonly SegmentRef[]): AsyncIterable<Uint8Array> {
    for (const segment of segments) {
      const bytes = await barrier.get(segmentKey(ref, segment));
      if (!bytes) throw new StorageError('conflict', 'the usage tallies changed while they were read');
      yield bytes;
    }
  }
  return runsOf(manifest).map(read);
}
