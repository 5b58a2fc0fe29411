import { readdir, rename } from 'node:fs/promises';
import { basename, dirname, extname, join } from 'node:path';

/** When a file has to make room for the next one. 0: never for this reason. */
export interface RotationRules {
  readonly bytesMax: number;
  /** Since the file was made, in milliseconds. */
  readonly ageMsMax: number;
}

/** How long a file is written on that could not be moved, in milliseconds. */
const POSTPONED_MS = 10 * 60_000;

/** Knows how large and how old the file is that somebody writes. */
export class Rotation {
  readonly #rules: RotationRules;
  readonly #nowMs: () => number;
  #bytes = 0;
  #madeMs = 0;
  #postponedMs = Number.NEGATIVE_INFINITY;

  /** @param nowMs milliseconds since 1970 */
  constructor(rules: RotationRules, nowMs: () => number) {
    this.#rules = rules;
    this.#nowMs = nowMs;
  }

  /** @param file as it was when it was opened */
  opened(file: { readonly size: number; readonly birthtimeMs: number }): void {
    this.#bytes = file.size;
    // Some file systems do not know it.
    this.#madeMs = file.birthtimeMs || this.#nowMs();
  }

  wrote(bytes: number): void {
    this.#bytes += bytes;
  }

  /** The file could not be moved: it is written on, and tried again ten minutes later. */
  postpone(): void {
    this.#postponedMs = this.#nowMs();
  }

  /** Whether the file is to be moved aside before more is written. One without lines stays. */
  get isDue(): boolean {
    const { bytesMax, ageMsMax } = this.#rules;
    if (this.#bytes === 0) return false;
    const isDue = (bytesMax > 0 && this.#bytes >= bytesMax) || (ageMsMax > 0 && this.#isAwayBy(ageMsMax, this.#madeMs));
    return isDue && this.#isAwayBy(POSTPONED_MS, this.#postponedMs);
  }

  /** In either direction: a clock that was ahead must not keep a file for as long. */
  #isAwayBy(ms: number, thenMs: number): boolean {
    return Math.abs(this.#nowMs() - thenMs) >= ms;
  }
}

/** `/var/log/coffer.log` as its begin and its end: `coffer-`, `.log`. */
function partsOf(path: string): readonly [begin: string, end: string] {
  const end = extname(path) || '.log';
  return [`${basename(path, end)}-`, end];
}

/**
 * Moves a file beside itself: `coffer.log` becomes `coffer-1700000000000000000.log`, as Vault names it.
 *
 * @param nowMs milliseconds since 1970
 * @throws NodeJS.ErrnoException
 */
export async function moveAside(path: string, nowMs: number): Promise<void> {
  const [begin, end] = partsOf(path);
  const taken = new Set(await archivesOf(path));
  let nanos = BigInt(Math.trunc(nowMs)) * 1_000_000n;
  const place = (): string => join(dirname(path), `${begin}${String(nanos)}${end}`);
  while (taken.has(place())) nanos++;
  await rename(path, place());
}

/** The files that were moved aside, the oldest first. @throws NodeJS.ErrnoException */
export async function archivesOf(path: string): Promise<readonly string[]> {
  const [begin, end] = partsOf(path);
  const names = await readdir(dirname(path));
  const isArchive = (name: string): boolean =>
    name.startsWith(begin) && name.endsWith(end) && /^\d{19}$/.test(name.slice(begin.length, -end.length));
  return names
    .filter(isArchive)
    .sort()
    .map((name) => join(dirname(path), name));
}

/**
 * What programs such as `logrotate` put behind the name of a file, or before its ending: `.1`, `-20261224`. A log
 * beside it that is called `audit-2.log` is another one.
 */
const MARK = /^(?:\.\d{1,4}|[._-](?:\d{8}|\d{4}-\d\d-\d\d)[\d.:T_-]*)$/;

/**
 * A file and all that were moved aside, by `moveAside` or by a program such as `logrotate`, in any order. Of compressed
 * ones, only gzip files are among them.
 *
 * @throws NodeJS.ErrnoException
 */
export async function withRotated(path: string): Promise<readonly string[]> {
  const [name, end] = [basename(path), extname(path)];
  const begin = basename(path, end);
  const isRotated = (other: string): boolean =>
    (other.startsWith(name) && MARK.test(other.slice(name.length))) ||
    (other.startsWith(begin) && other.endsWith(end) && MARK.test(other.slice(begin.length, other.length - end.length)));
  const names = await readdir(dirname(path));
  return names
    .filter((other) => [name, `${name}.gz`].includes(other) || isRotated(other.replace(/\.gz$/, '')))
    .map((other) => join(dirname(path), other));
}
