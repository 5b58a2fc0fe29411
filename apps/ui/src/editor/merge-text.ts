/* The editing model for a text: its fields are blocks, such as a policy's rules, and the lines between them. */
import { diffArrays } from 'diff';

/** Braces in a string or a comment open no block. */
const STRING_OR_COMMENT = /"(?:[^"\\\n]|\\.)*"|(?:#|\/\/).*|\/\*[^]*?(?:\*\/|$)/g;

/** Removes strings and comments. A multiline comment becomes an empty block, so that no rule is merged into it. */
function codeOf(text: string): string {
  return text.replaceAll(STRING_OR_COMMENT, (found) => {
    const lineBreaks = found.replaceAll(/[^\n]/g, '');
    return lineBreaks === '' ? '' : `comment {${lineBreaks}}`;
  });
}

/**
 * Splits a text into lines, and keeps those of a block together. One user's path with another's capabilities would be
 * a rule that nobody has written.
 */
function partsOf(text: string): string[] {
  const parts: string[] = [];
  let depth = 0;
  const codeLines = codeOf(text).split('\n');
  for (const [index, line] of text.split('\n').entries()) {
    const code = codeLines[index] ?? '';
    // A block's header may be on the line before its brace.
    const continues = depth > 0 || (parts.length > 0 && code.trimStart().startsWith('{'));
    parts.push(continues ? [parts.pop(), line].join('\n') : line);
    depth = Math.max(0, depth + code.split('{').length - code.split('}').length);
  }
  return parts;
}

/** Replaces the parts from `start` up to `end` of a base. */
interface Hunk {
  readonly start: number;
  readonly end: number;
  readonly parts: readonly string[];
}

/** The edits that turn `base` into `text`. */
function hunksBetween(base: string, text: string): readonly Hunk[] {
  const hunks: Hunk[] = [];
  let at = 0;
  for (const { added, removed, value } of diffArrays(partsOf(base), partsOf(text))) {
    const end = added ? at : at + value.length;
    if (added || removed) {
      const open = hunks.at(-1)?.end === at ? hunks.pop() : undefined;
      hunks.push({ start: open?.start ?? at, end, parts: [...(open?.parts ?? []), ...(added ? value : [])] });
    }
    at = end;
  }
  return hunks;
}

const overlap = (a: Hunk, b: Hunk): boolean => a.start < b.end && b.start < a.end;

const isSame = (a: Hunk, b: Hunk): boolean => JSON.stringify(a) === JSON.stringify(b);

/** The three-way merge. Where both changed the same parts, it has `mine`: see `overwrites`. */
export function mergeText(base: string, mine: string, theirs: string): string {
  const own = hunksBetween(base, mine);
  const kept = hunksBetween(base, theirs).filter((hunk) => !own.some((my) => overlap(my, hunk) || isSame(my, hunk)));
  const parts = partsOf(base);
  // From the end, so that the positions of the remaining hunks stay valid.
  for (const hunk of [...kept, ...own].sort((a, b) => a.start - b.start || a.end - b.end).toReversed())
    parts.splice(hunk.start, hunk.end - hunk.start, ...hunk.parts);
  return parts.join('\n');
}

/** Whether saving `mine` would undo a part of somebody's change from `original` to `theirs`. */
export function overwrites(original: string, theirs: string, mine: string): boolean {
  const own = hunksBetween(theirs, mine);
  const restores = (my: Hunk, undo: Hunk): boolean =>
    my.start <= undo.end && undo.start <= my.end && my.parts.some((part) => undo.parts.includes(part));
  // A deletion leaves no parts to overlap with.
  const replacesGap = (my: Hunk, undo: Hunk): boolean =>
    undo.start === undo.end && my.start === undo.start && my.start === my.end;
  return hunksBetween(theirs, original).some((undo) =>
    own.some((my) => overlap(my, undo) || restores(my, undo) || replacesGap(my, undo)),
  );
}
