/* Lines that are in a log, but should not be, or not there. */
import type { BadLines, LineRange, Segment } from './line-checker.ts';
import { entriesText, placeText } from './problem.ts';
import type { Problem } from './problem.ts';

/** With the node that has the file; undefined for a client's. */
export type Located<T> = T & { readonly nodeId: string | undefined };

function problemAt(range: Located<LineRange>, type: Problem['type'], text: string): Problem {
  const { nodeId, file, line, lastLine, fromMs, toMs } = range;
  return { type, message: `${placeText(range, lastLine)}: ${text}`, nodeId, file, line, fromMs, toMs };
}

/**
 * @param hasOriginal the entry that an altered line claims to be is in the log, too
 * @param chainedSinceMs from then on, every node has chained its entries
 */
export function badLineProblem(bad: Located<BadLines>, hasOriginal: boolean, chainedSinceMs: number): Problem {
  switch (bad.type) {
    case 'altered':
      return hasOriginal
        ? problemAt(bad, 'inserted', 'inserted: an altered copy of another audit entry')
        : problemAt(bad, 'altered', 'altered: the audit entry does not match its HMAC');
    case 'damaged':
      return problemAt(bad, 'inserted', 'inserted or damaged: not a whole audit entry');
    case 'foreign':
      return problemAt(bad, 'unverifiable', "unverifiable: written under another cluster's key, or altered");
    case 'replaced-key':
      return problemAt(bad, 'unverifiable', 'unverifiable: written under a derivation key after its rotation');
    case 'unreadable':
      return problemAt(bad, 'unreadable', `the audit file cannot be read from here on (${bad.code ?? ''})`);
    case 'unchained':
      return bad.followsChain && (bad.fromMs ?? Infinity) >= chainedSinceMs
        ? problemAt(bad, 'inserted', 'inserted or altered: no valid chain field')
        : problemAt(bad, 'unverifiable', 'unverifiable: no hash chain');
  }
}

export const lengthOf = ({ first, last }: Segment): number => last.seq - first.seq + 1;

export const inSequence = (one: Segment, other: Segment): number =>
  one.first.seq - other.first.seq || other.last.seq - one.last.seq;

/** @param segments of one chain on one node, sorted by `inSequence` */
export function orderProblems(segments: readonly Located<Segment>[]): readonly Problem[] {
  const problems: Problem[] = [];
  const finishedFiles = new Set<string>();
  let before: Located<Segment> | undefined;
  for (const segment of segments) {
    const { first, last, file, line } = segment;
    if (before && first.seq <= before.last.seq) {
      const text = `repeated: audit ${entriesText(first.seq, Math.min(last.seq, before.last.seq))}, also in ${before.file}`;
      problems.push(problemAt({ ...segment, lastLine: line }, 'repeated', text));
      if (last.seq <= before.last.seq) continue;
    } else if (before && (file === before.file ? line < before.lastLine : finishedFiles.delete(file))) {
      const [moved, other] = lengthOf(segment) <= lengthOf(before) ? [segment, before] : [before, segment];
      const place =
        moved === segment
          ? `after ${other.file}:${String(other.lastLine)}`
          : `before ${other.file}:${String(other.line)}`;
      const text = `reordered: audit ${entriesText(moved.first.seq, moved.last.seq)} should come ${place}`;
      problems.push(problemAt(moved, 'reordered', text));
    } else if (before?.last.seq === first.seq - 1 && before.last.hmac !== first.prev)
      problems.push(problemAt({ ...segment, lastLine: line }, 'altered', 'does not link to the audit entry before it'));
    if (before && before.file !== file) finishedFiles.add(before.file);
    before = segment;
  }
  return problems;
}
