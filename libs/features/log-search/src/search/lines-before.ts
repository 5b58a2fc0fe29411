import { LINE_BYTES_MAX, textAt } from './log-file.ts';

/** A line, as Latin-1 and without its end. */
export interface LogLine {
  /** Offset of its first byte. */
  readonly at: number;
  readonly text: string;
}

/** Each of them with the text of the next, which stands before it in the file. */
export function* withEarlier(lines: Iterable<LogLine>): Generator<readonly [line: LogLine, earlier: string]> {
  let later: LogLine | undefined;
  for (const line of lines) {
    if (later) yield [later, line.text];
    later = line;
  }
  if (later) yield [later, ''];
}

const BLOCK_BYTES = 512 * 1024;

/**
 * The lines of a file before an offset, the last first. At most some blocks are in memory: of a line that is too long
 * to be an entry only a part is given.
 */
export function* linesBefore(file: number, end: number): Generator<LogLine> {
  let rest = '';
  for (let from = end; from > 0;) {
    const bytes = Math.min(BLOCK_BYTES, from);
    from -= bytes;
    const text = textAt(file, from, bytes) + rest;
    let stop = text.length;
    while (stop > 0) {
      const newline = text.lastIndexOf('\n', stop - 1);
      if (newline === -1) break;
      if (newline + 1 < stop) yield { at: from + newline + 1, text: text.slice(newline + 1, stop) };
      stop = newline;
    }
    rest = text.slice(0, Math.min(stop, LINE_BYTES_MAX));
  }
  if (rest !== '') yield { at: 0, text: rest };
}
