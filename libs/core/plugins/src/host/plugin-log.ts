import type { Readable } from 'node:stream';
import { jsonObjectIn } from '@coffer/kernel';
import type { Clock, Log } from '@coffer/kernel';

/** In characters. The rest of a line is dropped. */
const LINE_LENGTH_MAX = 8192;
/** Enough for the stack trace of a panic. */
const LINES_PER_SECOND_MAX = 200;

const LEVELS = ['trace', 'debug', 'info', 'warn', 'error'] as const;

/** Calls `line` for each line of a stream, with bounded memory. */
export function readLines(stream: Readable | null, line: (text: string) => void): void {
  let begun = '';
  stream?.setEncoding('utf8');
  stream?.on('data', (chunk: string) => {
    const [first = '', ...others] = chunk.split('\n');
    begun = (begun + first).slice(0, LINE_LENGTH_MAX);
    for (const next of others) {
      line(begun);
      begun = next.slice(0, LINE_LENGTH_MAX);
    }
  });
  stream?.on('end', () => begun && line(begun));
}

/** Puts what a plugin writes to standard error into the server's log, at a bounded rate. */
export class PluginLog {
  readonly #log: Log;
  readonly #clock: Clock;
  #windowMs = Number.NEGATIVE_INFINITY;
  #count = 0;

  constructor(log: Log, clock: Clock) {
    this.#log = log;
    this.#clock = clock;
  }

  /** The SDKs write JSON. Other text, such as a panic, is a warning. */
  write(line: string): void {
    if (line.trim() === '' || !this.#admits()) return;
    const record = line.startsWith('{') ? jsonObjectIn(line) : undefined;
    const level = LEVELS.find((each) => each === record?.['@level']);
    if (!record || !level) return this.#log.warn('plugin output', { line });
    const fields = Object.entries(record).filter(([name]) => !name.startsWith('@'));
    // The plugin's words stay values, so that they cannot pass for the server's.
    this.#log[level]('plugin log', {
      text: record['@message'],
      ...(fields.length > 0 ? { fields: JSON.stringify(Object.fromEntries(fields)) } : {}),
    });
  }

  #admits(): boolean {
    const nowMs = this.#clock.monotonicMs();
    if (nowMs - this.#windowMs >= 1000) [this.#windowMs, this.#count] = [nowMs, 0];
    if (++this.#count === LINES_PER_SECOND_MAX + 1)
      this.#log.warn('the plugin logs too much: lines are dropped', { linesPerSecondMax: LINES_PER_SECOND_MAX });
    return this.#count <= LINES_PER_SECOND_MAX;
  }
}
