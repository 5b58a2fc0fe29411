/** Entries up to the index were in the log at that time, in milliseconds of the monotonic clock. */
interface Mark {
  readonly index: number;
  readonly atMs: number;
}

const MARKS_MAX = 256;

/**
 * How old the first entry of a log is at least. Entries bear no time, and writes are not to pay for one: so the log is
 * looked at when somebody asks. An entry is as old as the first look that saw it.
 */
export class LogAge {
  #marks: Mark[] = [];

  /** @returns milliseconds; 0 for an empty log */
  look(firstIndex: number, lastIndex: number, nowMs: number): number {
    // Beyond the end: the log was replaced.
    let marks = this.#marks.filter(({ index }) => index >= firstIndex && index <= lastIndex);
    if (marks.length >= MARKS_MAX) marks = marks.filter((_, at) => at % 2 === 0);
    if (lastIndex >= firstIndex && marks.at(-1)?.index !== lastIndex) marks.push({ index: lastIndex, atMs: nowMs });
    this.#marks = marks;
    return nowMs - (marks[0]?.atMs ?? nowMs);
  }
}
