/* A tally is stored as segments, and a manifest that names those that count. Its keys lie in its namespace's place. */
import { TALLY_SEGMENTS, encodeJson, parseFrozen, placeOf } from '@coffer/core-records';
import type { Reader, Transaction } from '@coffer/storage';
import type { Loss } from './losses.ts';
import type { TallyRef } from './tally-row.ts';

/** About what a segment takes beside its rows: its key, and its entry in the manifest. */
export const SEGMENT_OVERHEAD_BYTES = 100;

export type SegmentRef = readonly [run: string, index: number, bytes: number];

export interface Manifest {
  /** Those of one run are in their order. */
  readonly segments: readonly SegmentRef[];
  readonly dropped: readonly Loss[];
  /** No count and no loss is older. It is undefined if there is none. */
  readonly oldestDay?: number | undefined;
}

const EMPTY_MANIFEST: Manifest = { segments: [], dropped: [] };

export const segmentsPrefix = ({ namespaceId, tally }: TallyRef): string =>
  `${placeOf(namespaceId)}${TALLY_SEGMENTS}${tally}/`;

export const manifestKey = (ref: TallyRef): string => `${segmentsPrefix(ref)}manifest`;

export const segmentKey = (ref: TallyRef, [run, index]: SegmentRef): string =>
  `${segmentsPrefix(ref)}${run}-${String(index)}`;

export const bytesOfSegments = (segments: readonly SegmentRef[]): number =>
  segments.reduce((sum, [, , bytes]) => sum + bytes + SEGMENT_OVERHEAD_BYTES, 0);

export const runsOf = ({ segments }: Manifest): readonly (readonly SegmentRef[])[] => [
  ...Map.groupBy(segments, ([run]) => run).values(),
];

export async function readManifest(reader: Pick<Reader, 'get'>, ref: TallyRef): Promise<Manifest> {
  const bytes = await reader.get(manifestKey(ref));
  return bytes ? (parseFrozen(bytes) as Manifest) : EMPTY_MANIFEST;
}

/** An empty tally has no manifest. */
export function putManifest(tx: Transaction, ref: TallyRef, manifest: Manifest): void {
  if (manifest.segments.length + manifest.dropped.length === 0) tx.delete(manifestKey(ref));
  else tx.put(manifestKey(ref), encodeJson(manifest));
}
