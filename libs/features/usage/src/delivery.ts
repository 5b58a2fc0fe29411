/* The messages in which a node sends its counts to the active node. */
import type { BucketAddition } from './bucket.ts';
import type { Checkpoint } from './ledger.ts';
import type { Addition } from './pending-uses.ts';

const SEGMENTS_IN_PART = 4;
/** No more than a full part, so that two parts of one tally never share a delivery. */
const DELIVERY_BYTES = 256 * 1024;
const DELIVERY_PARTS = 128;

/** Some segments of the run that a flush adds to one tally. */
export interface RunPart extends Addition {
  readonly run: string;
  /** Of its first segment within the run. */
  readonly firstIndex: number;
  /** No request of the flush came before it. */
  readonly earliestMs: number;
}

/** A part as it is sent, with its segments in Base64. */
type SentPart = Omit<RunPart, 'segments'> & { readonly segments: readonly string[] };

/** The last message of a flush has the checkpoint. */
export interface Delivery {
  /** In data format 8. */
  readonly additions: readonly BucketAddition[];
  /** From data format 9 on. */
  readonly parts?: readonly SentPart[];
  readonly checkpoint?: Checkpoint;
  /** By the sender's clock. */
  readonly sentMs: number;
}

export const encodePart = (part: RunPart): SentPart => ({
  ...part,
  segments: part.segments.map((segment) => Buffer.from(segment).toString('base64')),
});

export const decodePart = (part: SentPart): RunPart => ({
  ...part,
  segments: part.segments.map((segment) => Buffer.from(segment, 'base64')),
});

/** Splits a flush into deliveries of bounded size. */
export function inDeliveries(additions: readonly Addition[], run: string, earliestMs: number): RunPart[][] {
  const deliveries: RunPart[][] = [];
  let bytes = Infinity;
  for (const addition of additions)
    for (let at = 0; at === 0 || at < addition.segments.length; at += SEGMENTS_IN_PART) {
      const segments = addition.segments.slice(at, at + SEGMENTS_IN_PART);
      const dropped = at === 0 ? addition.dropped : [];
      const size = segments.reduce((sum, { length }) => sum + length, JSON.stringify(dropped).length);
      if (bytes + size > DELIVERY_BYTES || deliveries.at(-1)?.length === DELIVERY_PARTS) {
        deliveries.push([]);
        bytes = 0;
      }
      bytes += size;
      deliveries.at(-1)?.push({ ...addition, segments, dropped, run, firstIndex: at, earliestMs });
    }
  return deliveries;
}
