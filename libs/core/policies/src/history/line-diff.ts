import { diffArrays } from 'diff';

/**
 * A comparison takes up to one step for each line and edit, so long texts get fewer edits. Texts that need more are
 * shown as replaced whole.
 */
const EDITS_MAX = 1000;
const STEPS_MAX = 10_000_000;

const linesOf = (text: string): string[] => (text === '' ? [] : text.replace(/\n$/, '').split('\n'));
const marked = (mark: string, lines: readonly string[]): string => lines.map((line) => `${mark}${line}\n`).join('');

/** Returns all lines of two texts, each after `-` (removed), `+` (added) or a space. */
export function lineDiff(before: string, after: string): string {
  const from = linesOf(before);
  const to = linesOf(after);
  const maxEditLength = Math.min(EDITS_MAX, Math.ceil(STEPS_MAX / (from.length + to.length)));
  const changes = diffArrays(from, to, { maxEditLength });
  if (!changes) return marked('-', from) + marked('+', to);
  return changes.map(({ added, removed, value }) => marked(added ? '+' : removed ? '-' : ' ', value)).join('');
}
