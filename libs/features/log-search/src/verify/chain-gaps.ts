/* Entries that should be in a log, but are not. */
import type { ChainHead, ChainRecord } from '@coffer/core-api';
import type { Segment } from './line-checker.ts';
import type { Located } from './line-problems.ts';
import { entriesText, periodText, placeText } from './problem.ts';
import type { Problem } from './problem.ts';

/** All that is known of one chain. */
export interface KnownChain {
  /** The node that wrote it, for messages. */
  readonly writer: string;
  readonly record: ChainRecord | undefined;
  /** From a node that is still writing it. Later entries are not expected. */
  readonly head: ChainHead | undefined;
  /** From all nodes, sorted by `inSequence`. */
  readonly segments: readonly Located<Segment>[];
}

/** Entries that are missing before the last one that was found. */
export interface Gap extends Problem {
  readonly firstSeq: number;
  readonly lastSeq: number;
}

/** @returns also the number of distinct entries, and the segment with the last one */
export function gapsOf({ writer, record, head, segments }: KnownChain): {
  readonly gaps: readonly Gap[];
  readonly entries: number;
  readonly last: Located<Segment> | undefined;
} {
  const gaps: Gap[] = [];
  let entries = 0;
  let last: Located<Segment> | undefined;
  for (const segment of segments) {
    const [firstSeq, lastSeq] = [(last?.last.seq ?? 0) + 1, segment.first.seq - 1];
    if (segment.last.seq < firstSeq) continue;
    if (firstSeq <= Math.min(lastSeq, head?.seq ?? Infinity)) {
      const { nodeId, file, line, first } = segment;
      const [fromMs, toMs] = [last?.toMs ?? record?.startMs, first.prevMs + 1];
      const message =
        `${placeText(segment)}: gap before this line: missing audit ${entriesText(firstSeq, lastSeq)} ` +
        `of ${writer}${periodText(fromMs, toMs)}`;
      gaps.push({ type: 'missing', message, nodeId, file, line, fromMs, toMs, firstSeq, lastSeq });
    }
    entries += segment.last.seq - Math.max(lastSeq, firstSeq - 1);
    last = segment;
  }
  return { gaps, entries, last };
}

/** Undefined if the log has the chain's last entry, or reaches its head. @param last from `gapsOf` */
export function tailProblem(chain: KnownChain, last: Located<Segment> | undefined): Problem | undefined {
  const { writer, record, head } = chain;
  const [fromMs, toMs] = [last?.toMs ?? record?.startMs, head ? head.timeMs + 1 : record?.endMs];
  const period = periodText(fromMs, toMs === undefined || toMs < (fromMs ?? 0) ? undefined : toMs);
  if (!last) {
    const message = `${writer} served${period}, and its audit log of that period is missing`;
    return { type: 'missing', message, nodeId: record?.nodeId, fromMs, toMs };
  }
  if (last.last.isLast || last.last.seq >= (head?.seq ?? Infinity)) return undefined;
  const place = { nodeId: last.nodeId, file: last.file, line: last.lastLine, fromMs, toMs };
  const text =
    head === undefined
      ? `the audit log of ${writer} has no final entry, as after a crash or truncation: entries${period} may be missing`
      : `gap after this line: missing audit ${entriesText(last.last.seq + 1, head.seq)} of ${writer}${period}`;
  return {
    type: head ? 'missing' : 'unterminated',
    message: `${placeText(place)}: ${text}`,
    ...place,
  };
}

/** The gap that an entry falls in, by binary search. @param gaps from `gapsOf` */
export function gapWith(gaps: readonly Gap[], seq: number): Gap | undefined {
  for (let [low, high] = [0, gaps.length]; low < high;) {
    const middle = (low + high) >> 1;
    const gap = gaps[middle];
    if (!gap || seq < gap.firstSeq) high = middle;
    else if (seq > gap.lastSeq) low = middle + 1;
    else return gap;
  }
  return undefined;
}
