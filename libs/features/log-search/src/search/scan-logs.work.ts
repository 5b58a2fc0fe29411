import { closeSync } from 'node:fs';
import { offLoopWork } from '@coffer/sdk';
import { LinePreview, fits } from './entry-filter.ts';
import type { EntryFilter } from './entry-filter.ts';
import { contentOf, forwardLines } from './forward-lines.ts';
import { linesBefore, withEarlier } from './lines-before.ts';
import type { LogLine } from './lines-before.ts';
import { outcomeOf, parsed, shownOf } from './log-entry.ts';
import type { LogEntry, Outcome } from './log-entry.ts';
import { codeOf, endOfLine, endOfTime, newestFirst, openIdentified } from './log-file.ts';
import type { LogFile } from './log-file.ts';
import { SuspendedReads } from './suspended-reads.ts';
import { tracedOf } from './traced-request.ts';

/** All lines of a file before an offset, and all older files. */
export interface LogPlace {
  /** `LogFile.id`. */
  readonly file: string;
  readonly firstMs: number;
  readonly end: number;
}

/** What is looked for in the files of one device on one node. */
export interface ScanOrder {
  readonly filter: EntryFilter;
  /** Where the page before ended; left out: begin with the newest line. */
  readonly from?: LogPlace;
  readonly limit: number;
  /** How long it may take, in milliseconds. */
  readonly workMs: number;
}

export interface FoundLine {
  readonly timeMs: number;
  readonly outcome: Outcome;
  /** JSON. */
  readonly text: string;
  /** A search that goes on here finds it again. */
  readonly here: LogPlace;
}

export interface Scan {
  /** The newest first. */
  readonly found: readonly FoundLine[];
  /** Where to go on; undefined: nothing is left. */
  readonly next: LogPlace | undefined;
  /** The time of the last line that was looked at; undefined where there was none. */
  readonly reachedMs: number | undefined;
  /** Lines that are no entries: cut off, or damaged. */
  readonly damaged: number;
  /** Entries that the device missed while it failed, by its own account. */
  readonly missed: number;
  /** Files that could not be read. */
  readonly unread: number;
  /** The time of the first line of the oldest file; absent without files. */
  readonly oldestMs?: number | undefined;
  /** When a device that wrote these files was last disabled, of the lines read: earlier HMACs have another key. */
  readonly disabledMs?: number | undefined;
}

/**
 * An answer's entry has the time of its request, and stands behind those that came in meanwhile. Longer requests are
 * rare (`default_max_request_duration`).
 */
const REQUEST_MS_MAX = 100_000;
/** What one node gives for a page, so that answers stay small. */
const BYTES_MAX = 1024 * 1024;
/** Offsets count decompressed bytes, whose number is unknown. */
const GZIP_END = Number.MAX_SAFE_INTEGER;
const ENTRY_BEGIN = '{"time":"';
const PREFIX_LENGTH_MAX = 65;

/** A forward pass over a gzip file, which yields after each block. */
interface GzipRead {
  readonly blocks: AsyncGenerator<undefined, Scan | undefined>;
  close(): Promise<void>;
}

const gzipReads = new SuspendedReads<GzipRead>(8);

class Scanner {
  readonly #order: ScanOrder;
  readonly #preview: LinePreview;
  readonly #giveUpMs: number;
  readonly #found: FoundLine[] = [];
  #next: LogPlace | undefined;
  #reachedMs: number | undefined;
  #disabledMs: number | undefined;
  #bytes = 0;
  #damaged = 0;
  #missed = 0;
  #unread = 0;

  constructor(order: ScanOrder) {
    this.#order = order;
    this.#preview = new LinePreview(order.filter);
    this.#giveUpMs = performance.now() + order.workMs;
  }

  /** @returns whether older files are to be read, too */
  read(log: LogFile, end: number, isNewest: boolean): boolean {
    const place = { file: log.id, firstMs: log.firstMs };
    this.#next = { ...place, end };
    const file = openIdentified(log);
    // Rotated since it was listed: the next page finds it.
    if (file === undefined) return false;
    try {
      const { untilMs } = this.#order.filter;
      const whole = endOfLine(file, end, log.size);
      const from = untilMs === undefined ? whole : endOfTime(file, whole, untilMs + REQUEST_MS_MAX);
      for (const [line, earlier] of withEarlier(linesBefore(file, from))) {
        const isBeingWritten = isNewest && line.at + line.text.length === log.size;
        this.#next = { ...place, end: line.at };
        if (!isBeingWritten && !this.#look(line, earlier)) return false;
      }
    } finally {
      closeSync(file);
    }
    this.#next = undefined;
    return true;
  }

  /** As `read`. Gzip can only be read forwards, so a pass that outlasts the page is continued by the next one. */
  async readGzip(log: LogFile, end: number): Promise<boolean> {
    const { filter, limit } = this.#order;
    this.#next = undefined;
    if (log.firstMs > (filter.untilMs ?? Infinity) + REQUEST_MS_MAX) return true;
    this.#next = { file: log.id, firstMs: log.firstMs, end };
    const id = JSON.stringify([this.#next, filter]);
    const blocks = gzipReads.take(id)?.blocks ?? new Scanner(this.#order).#lastMatches(log, this.#next);
    let step = await blocks.next();
    while (!step.done && performance.now() < this.#giveUpMs) step = await blocks.next();
    if (!step.done) await gzipReads.suspend(id, { blocks, close: async () => void (await blocks.return(undefined)) });
    if (!step.value) return false;
    const { found, next, damaged, missed, unread, disabledMs } = step.value;
    const taken = found.slice(0, limit - this.#found.length);
    this.#found.push(...taken);
    this.#bytes += taken.reduce((sum, { text }) => sum + text.length, 0);
    this.#next = found[taken.length]?.here ?? next;
    this.#reachedMs = Math.min(this.#reachedMs ?? Infinity, (this.#next && this.#found.at(-1)?.timeMs) ?? log.firstMs);
    this.#disabledMs ??= disabledMs;
    this.#unread += unread;
    // The first pass has seen every line.
    if (end === GZIP_END) [this.#damaged, this.#missed] = [this.#damaged + damaged, this.#missed + missed];
    if (this.#next || log.firstMs < (filter.sinceMs ?? 0) - REQUEST_MS_MAX) return false;
    if (this.#found.length < limit && this.#bytes < BYTES_MAX) return true;
    this.#next = { file: log.id, firstMs: log.firstMs, end: 0 };
    return false;
  }

  /** A page of the last matches before a place. Undefined if the file was rotated since it was listed. */
  async *#lastMatches(log: LogFile, place: LogPlace): GzipRead['blocks'] {
    const file = openIdentified(log);
    if (file === undefined) return undefined;
    let [earlier, dropped]: [string, FoundLine?] = [''];
    try {
      for await (const lines of forwardLines(contentOf(file, log.size))) {
        if (lines[0] && lines[0].at >= place.end) break;
        for (const { at, bytes } of lines.filter((line) => line.at < place.end && line.bytes.length > 0)) {
          const text = bytes.toString('latin1');
          this.#next = place;
          this.#look({ at, text }, earlier);
          earlier = text;
        }
        while (this.#found.length > (this.#bytes > BYTES_MAX ? 1 : this.#order.limit)) {
          dropped = this.#found.shift();
          this.#bytes -= dropped?.text.length ?? 0;
        }
        yield;
      }
    } catch (error) {
      if (!codeOf(error).startsWith('Z_')) throw error;
      this.#unread++;
    } finally {
      closeSync(file);
    }
    return { ...this.result(0, undefined), found: this.#found.toReversed(), next: dropped?.here };
  }

  /** @returns whether to go on */
  #look({ at, text }: LogLine, earlier: string): boolean {
    const begin = text.indexOf(ENTRY_BEGIN);
    if (begin === -1 || begin > PREFIX_LENGTH_MAX || !text.endsWith('}')) this.#damaged++;
    else {
      const timeMs = Date.parse(text.slice(begin + ENTRY_BEGIN.length, text.indexOf('"', begin + ENTRY_BEGIN.length)));
      if (!Number.isNaN(timeMs)) this.#reachedMs = Math.min(this.#reachedMs ?? Infinity, timeMs);
      if (timeMs < (this.#order.filter.sinceMs ?? 0) - REQUEST_MS_MAX) {
        this.#next = undefined;
        return false;
      }
      const typeAt = text.indexOf(',', begin) + 1;
      if (text.startsWith('"type":"gap"', typeAt)) this.#missed += missingLines(text.slice(begin));
      else if (text.startsWith('"type":"disabled"', typeAt)) this.#disabledMs ??= timeMs;
      else if (this.#preview.mayFit(text)) this.#judge(text.slice(begin), at + text.length, earlier);
    }
    const isFull = this.#found.length >= this.#order.limit || this.#bytes >= BYTES_MAX;
    return !isFull && performance.now() < this.#giveUpMs;
  }

  /** @param end offset of the end of the line */
  #judge(line: string, end: number, earlier: string): void {
    const text = Buffer.from(line, 'latin1').toString('utf8');
    const entry = parsed(text);
    if (!entry) {
      // Only lines with the wanted texts come here: to a namespace the number would tell what lines of others say.
      if (this.#order.filter.namespacePath === '') this.#damaged++;
    } else if (this.#next && fits(entry, this.#order.filter) && !repeatsRefusal(entry, earlier)) {
      const { callers } = this.#order.filter;
      const shown = JSON.stringify(callers ? tracedOf(entry, callers) : shownOf(entry));
      const timeMs = Date.parse(entry.time ?? '');
      this.#found.push({ timeMs, outcome: outcomeOf(entry), text: shown, here: { ...this.#next, end } });
      this.#bytes += shown.length;
    }
  }

  result(unread: number, oldestMs: number | undefined): Scan {
    return {
      found: this.#found,
      next: this.#next,
      reachedMs: this.#reachedMs,
      damaged: this.#damaged,
      missed: this.#missed,
      unread: unread + this.#unread,
      oldestMs,
      disabledMs: this.#disabledMs,
    };
  }
}

/**
 * A request that is refused at the door is found by its own entry: behind a limit of requests, and in lines of older
 * programs, it has no other. That of its answer follows it at once, and would count it twice.
 */
function repeatsRefusal({ type, error, request }: LogEntry, earlier: string): boolean {
  if (type !== 'response' || error === undefined || request?.id === undefined) return false;
  const first = earlier.includes(request.id) ? parsed(earlier.slice(earlier.indexOf(ENTRY_BEGIN))) : undefined;
  return first?.type === 'request' && first.error !== undefined && first.request?.id === request.id;
}

function missingLines(text: string): number {
  const missing = (parsed(text) as { readonly missing_lines?: unknown } | undefined)?.missing_lines;
  return typeof missing === 'number' ? missing : 0;
}

/**
 * Reads a log backwards, from its newest line or from where it was left, until it has enough or its time is over.
 *
 * @param paths the files of a device, in any order
 * @param earlier from `identifyLogs`, before `paths` were listed
 */
export async function scanLogs(
  paths: readonly string[],
  order: ScanOrder,
  earlier?: readonly LogFile[],
): Promise<Scan> {
  const { files, unread } = newestFirst(paths, earlier);
  const scanner = new Scanner(order);
  const { from } = order;
  const known = from && files.findIndex(({ id }) => id === from.file);
  for (const [index, file] of files.entries()) {
    // A file that is gone took its lines along: go on with those that are older.
    if (from && (known === -1 ? file.firstMs >= from.firstMs : index < (known ?? 0))) continue;
    const size = file.isGzip ? GZIP_END : file.size;
    const end = from && index === known ? Math.min(from.end, size) : size;
    if (!(file.isGzip ? await scanner.readGzip(file, end) : scanner.read(file, end, index === 0))) break;
  }
  return scanner.result(unread, files.at(-1)?.firstMs);
}

/** The logs among some files. It misses those that were renamed after `paths` were listed. */
export function identifyLogs(paths: readonly string[]): readonly LogFile[] {
  return newestFirst(paths).files;
}

export const identifyingLogs = offLoopWork(import.meta.url, identifyLogs);
export const scanningLogs = offLoopWork(import.meta.url, scanLogs);
