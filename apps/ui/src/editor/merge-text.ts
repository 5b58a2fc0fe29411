/* The editing model for a text: its fields are runs of lines. */
import { diffArrays } from 'diff';

/** Replaces the lines from `start` up to `end` of a base. */
interface Hunk {
  readonly start: number;
  readonly end: number;
  readonly lines: readonly string[];
}

/** The edits that turn `base` into `text`. */
function hunksBetween(base: string, text: string): readonly Hunk[] {
  const hunks: Hunk[] = [];
  let at = 0;
  for (const { added, removed, value } of diffArrays(base.split('\n'), text.split('\n'))) {
    const end = added ? at : at + value.length;
    if (added || removed) {
      const open = hunks.at(-1)?.end === at ? hunks.pop() : undefined;
      hunks.push({ start: open?.start ?? at, end, lines: [...(open?.lines ?? []), ...(added ? value : [])] });
    }
    at = end;
  }
  return hunks;
}

const overlap = (a: Hunk, b: Hunk): boolean => a.start < b.end && b.start < a.end;

const isSame = (a: Hunk, b: Hunk): boolean => JSON.stringify(a) === JSON.stringify(b);

/** The three-way merge. Where both changed the same lines, it has `mine`: see `overwrites`. */
export function mergeText(base: string, mine: string, theirs: string): string {
  const own = hunksBetween(base, mine);
  const kept = hunksBetween(base, theirs).filter((hunk) => !own.some((my) => overlap(my, hunk) || isSame(my, hunk)));
  const lines = base.split('\n');
  // From the end, so that the positions of the remaining hunks stay valid.
  for (const hunk of [...kept, ...own].sort((a, b) => a.start - b.start || a.end - b.end).toReversed())
    lines.splice(hunk.start, hunk.end - hunk.start, ...hunk.lines);
  return lines.join('\n');
}

/** Whether saving `mine` would undo a part of somebody's change from `original` to `theirs`. */
export function overwrites(original: string, theirs: string, mine: string): boolean {
  const own = hunksBetween(theirs, mine);
  const restores = (my: Hunk, undo: Hunk): boolean =>
    my.start <= undo.end && undo.start <= my.end && my.lines.some((line) => undo.lines.includes(line));
  // A deletion leaves no lines to overlap with.
  const replacesGap = (my: Hunk, undo: Hunk): boolean =>
    undo.start === undo.end && my.start === undo.start && my.start === my.end;
  return hunksBetween(theirs, original).some((undo) =>
    own.some((my) => overlap(my, undo) || restores(my, undo) || replacesGap(my, undo)),
  );
}
