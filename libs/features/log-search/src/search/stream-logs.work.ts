import { fstatSync } from 'node:fs';
import { basename } from 'node:path';
import type { ChainKeyVersion } from '@coffer/core-api';
import { chainKeysOf } from '@coffer/core-audit/log-format';
import type { ChainKey } from '@coffer/core-audit/log-format';
import { offLoopWork } from '@coffer/sdk';
import { LineChecker, noEvidence, timeOfLine } from '../verify/line-checker.ts';
import type { Evidence } from '../verify/line-checker.ts';
import { LinePreview, fits } from './entry-filter.ts';
import type { EntryFilter } from './entry-filter.ts';
import { contentOf, forwardLines } from './forward-lines.ts';
import { outcomeOf, parsed } from './log-entry.ts';
import { codeOf } from './log-file.ts';
import { LogSnapshot, rangeOf } from './log-snapshot.ts';
import type { SnapshotFile } from './log-snapshot.ts';
import type { FoundLine } from './scan-logs.work.ts';
import { SuspendedReads } from './suspended-reads.ts';
import { tracedOf } from './traced-request.ts';

/** One pass over the files of a device. */
export interface StreamQuery extends Pick<EntryFilter, 'sinceMs' | 'untilMs'> {
  /** The requests that are returned, as `TracedRequest`s. */
  readonly filter?: EntryFilter;
  /** Whether the hash chain is checked. */
  readonly verifies: boolean;
}

export interface StreamPage {
  readonly found: readonly Omit<FoundLine, 'here'>[];
  /** Times in milliseconds since 1970: of the oldest entry, and of the first in the last file that is finished. */
  readonly oldestMs: number | undefined;
  readonly reachedMs: number | undefined;
  /** On the last page. */
  readonly evidence?: Evidence;
}

/** `next` with `paths` adds the files that rotation has renamed since `open` was given its list. */
export type StreamStep =
  | {
      readonly type: 'open';
      readonly paths: readonly string[];
      readonly query: StreamQuery;
      readonly keys: readonly ChainKeyVersion[];
    }
  | { readonly type: 'next'; readonly paths: readonly string[]; readonly workMs: number }
  | { readonly type: 'close' };

/** The active node parses a page in one turn of its event loop. */
const PAGE_BYTES = 512 * 1024;
const STREAMS_MAX = 32;

class LogStream {
  readonly snapshot = new LogSnapshot();
  readonly #query: StreamQuery;
  readonly #keys: readonly ChainKey[];
  readonly #preview: LinePreview | undefined;
  readonly #evidence = noEvidence();
  readonly #blocks = this.#readAll();
  readonly #found: Omit<FoundLine, 'here'>[] = [];
  #bytes = 0;
  #reachedMs: number | undefined;

  constructor(query: StreamQuery, keys: readonly ChainKey[]) {
    this.#query = query;
    this.#keys = keys;
    this.#preview = query.filter && new LinePreview(query.filter);
  }

  async next(workMs: number): Promise<StreamPage> {
    const deadlineMs = performance.now() + workMs;
    this.#bytes = 0;
    let isDone: boolean | undefined;
    do isDone = (await this.#blocks.next()).done;
    while (!isDone && this.#bytes < PAGE_BYTES && performance.now() < deadlineMs);
    const page = {
      found: this.#found.splice(0),
      oldestMs: this.snapshot.oldestMs,
      reachedMs: this.#reachedMs,
    };
    return isDone ? { ...page, evidence: this.#evidence } : page;
  }

  async close(): Promise<void> {
    await this.#blocks.return();
    this.snapshot.close();
  }

  /** Yields after each block. */
  async *#readAll(): AsyncGenerator<void, void> {
    const { filter, sinceMs, untilMs } = this.#query;
    const checkerOf = (file: string): LineChecker =>
      new LineChecker(this.#keys, { file, line: 1, allowsHeaders: false }, this.#evidence);
    for (const [path, code] of this.snapshot.unreadable) checkerOf(basename(path)).fail(code);
    for (const file of this.snapshot.filesOf(sinceMs, untilMs)) {
      const name = this.snapshot.nameOf(file);
      let checker = checkerOf(name);
      try {
        // A search has a deadline. A verification has none, and owes exact line numbers.
        const [start, end] = filter ? rangeOf(this.snapshot.open(file), file.size, sinceMs, untilMs) : [0, file.size];
        if (start > 0) checker = checkerOf(`${name} (from byte ${String(start)})`);
        yield* this.#read(file, start, end, checker);
      } catch (error) {
        checker.fail(codeOf(error));
      }
      this.snapshot.release(file);
      this.#reachedMs = file.firstMs ?? this.#reachedMs;
    }
  }

  async *#read(file: SnapshotFile, start: number, end: number, checker: LineChecker): AsyncGenerator<void, void> {
    const { verifies, sinceMs = 0, untilMs = Infinity } = this.#query;
    const descriptor = this.snapshot.open(file);
    for await (const lines of forwardLines(contentOf(descriptor, end, start))) {
      for (const { bytes, isTerminated } of lines) {
        const wasBeingWritten = !isTerminated && fstatSync(descriptor).size > file.size;
        if (wasBeingWritten) break;
        const timeMs = timeOfLine(bytes);
        if (verifies) checker.check(bytes, timeMs);
        if (timeMs !== undefined && timeMs >= sinceMs && timeMs <= untilMs) this.#select(bytes, timeMs);
      }
      yield;
    }
    if (fstatSync(descriptor).size < file.size) checker.fail('truncated during the read; try again');
  }

  #select(bytes: Buffer, timeMs: number): void {
    const { filter } = this.#query;
    if (!filter || !this.#preview?.mayFit(bytes.toString('latin1'))) return;
    const entry = parsed(bytes.toString('utf8', bytes.indexOf('{')));
    if (!entry || !fits(entry, filter)) return;
    const text = JSON.stringify(tracedOf(entry, filter.callers));
    this.#found.push({ timeMs, outcome: outcomeOf(entry), text });
    this.#bytes += text.length;
  }
}

const streams = new SuspendedReads<LogStream>(STREAMS_MAX);

/**
 * Reads each file once and forwards, a page for each call. Between calls the stream stays on this thread, because gzip
 * cannot be resumed from an offset.
 *
 * @returns a page for `next`, unless the stream has expired
 */
export async function streamLogs(id: string, step: StreamStep): Promise<StreamPage | undefined> {
  const stream = step.type === 'open' ? new LogStream(step.query, chainKeysOf(step.keys)) : streams.take(id);
  if (!stream) return undefined;
  let continues = false;
  try {
    if (step.type === 'close') return undefined;
    stream.snapshot.add(step.paths);
    const page = step.type === 'next' ? await stream.next(step.workMs) : undefined;
    continues = page?.evidence === undefined;
    return page;
  } finally {
    await (continues ? streams.suspend(id, stream) : stream.close());
  }
}

export const streamingLogs = offLoopWork(import.meta.url, streamLogs);
