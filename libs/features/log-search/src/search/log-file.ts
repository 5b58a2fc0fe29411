import { hash } from 'node:crypto';
import { closeSync, constants, fstatSync, openSync, readSync } from 'node:fs';
import { gunzipSync, constants as zlib } from 'node:zlib';

/**
 * A file of an audit log. It keeps its `id` when it is renamed or copied, since the first line never changes: so a
 * search can go on where it was, whatever rotated the files meanwhile.
 */
export interface LogFile {
  readonly path: string;
  readonly id: string;
  /** Time of its first line, in milliseconds since 1970. */
  readonly firstMs: number;
  readonly size: number;
  readonly isGzip: boolean;
}

/** A line whose beginning was found. */
interface FoundLine {
  /** Offset of its first byte. */
  readonly at: number;
  readonly timeMs: number;
}

/** What tells one file from another. */
const HEAD_BYTES = 512;
/** No line is longer than that, not even with `log_raw`. */
export const LINE_BYTES_MAX = 1024 * 1024;
const STEP_BYTES = 64 * 1024;
/** A prefix may stand before an entry (`@cee: `). */
const FIRST_TIME = /^[^\n{]{0,65}\{"time":"([^"\n]{20,40})"/;
const NEXT_TIME = /\n[^\n{]{0,65}\{"time":"([^"\n]{20,40})"/;

/** Never a link, and never a pipe that hangs. @throws NodeJS.ErrnoException */
export const openLog = (path: string): number =>
  openSync(path, constants.O_RDONLY | constants.O_NOFOLLOW | constants.O_NONBLOCK);

/** @returns undefined for a file that has no whole line yet, or is none. @throws NodeJS.ErrnoException */
export function identify(path: string, file: number): LogFile | undefined {
  const found = fstatSync(file);
  if (!found.isFile()) return undefined;
  const inflated = isGzip(file) ? inflatedStart(file) : undefined;
  const read = inflated?.slice(0, HEAD_BYTES) ?? textAt(file, 0, HEAD_BYTES);
  const end = read.indexOf('\n');
  if (end === -1 && read.length < HEAD_BYTES) return undefined;
  const head = end === -1 ? read : read.slice(0, end);
  // The first line may have been torn off: then the next one tells the time.
  const firstMs =
    timeOf(FIRST_TIME.exec(read)) ??
    (inflated === undefined ? lineBehind(file, 0)?.timeMs : timeOf(NEXT_TIME.exec(inflated)));
  if (firstMs === undefined) return undefined;
  return {
    path,
    id: hash('sha256', Buffer.from(head, 'latin1'), 'hex').slice(0, 16),
    firstMs,
    size: found.size,
    isGzip: inflated !== undefined,
  };
}

export const isGzip = (file: number): boolean => textAt(file, 0, 2) === '\x1f\x8b';

/** 8 KiB of gzip inflate to 8 MiB at most. @throws an error of zlib */
const inflatedStart = (file: number): string =>
  gunzipSync(bytesAt(file, 0, 8192), { finishFlush: zlib.Z_SYNC_FLUSH }).toString('latin1');

type NamedFile = { readonly path: string; readonly id: string | undefined };

/** While gzip is at work, or with `--keep`, a file is there twice. */
export const isCompressedCopy = ({ path, id }: NamedFile, all: readonly NamedFile[]): boolean =>
  path.endsWith('.gz') && all.some((other) => (id === undefined || other.id === id) && `${other.path}.gz` === path);

/** The code of an error of the file system or zlib. @throws any other error */
export function codeOf(error: unknown): string {
  if (error instanceof Error && 'code' in error) return String(error.code);
  throw error;
}

/** Opens a file that was identified earlier. Undefined if it has been rotated since. @throws NodeJS.ErrnoException */
export function openIdentified({ path, id }: LogFile): number | undefined {
  let file: number | undefined;
  let isSame = false;
  try {
    file = openLog(path);
    isSame = identify(path, file)?.id === id;
  } catch (error) {
    if (codeOf(error) !== 'ENOENT') throw error;
  } finally {
    if (file !== undefined && !isSame) closeSync(file);
  }
  return isSame ? file : undefined;
}

/**
 * The logs among some files, the newest first.
 *
 * @param earlier the logs of a previous listing; those that `paths` no longer lead to are kept
 * @returns also how many could not be read
 */
export function newestFirst(
  paths: readonly string[],
  earlier: readonly LogFile[] = [],
): { readonly files: readonly LogFile[]; readonly unread: number } {
  const files: LogFile[] = [];
  let unread = 0;
  for (const path of paths) {
    try {
      const file = openLog(path);
      try {
        const log = identify(path, file);
        if (log) files.push(log);
      } finally {
        closeSync(file);
      }
    } catch (error) {
      // Rotation may just have taken it away: then it is there under another name, or gone for good.
      if (!(error instanceof Error && 'code' in error && error.code === 'ENOENT')) unread++;
    }
  }
  const ids = new Set(files.map(({ id }) => id));
  files.push(...earlier.filter(({ id }) => !ids.has(id)));
  const distinct = files.filter((file) => !isCompressedCopy(file, files));
  return { files: distinct.sort((one, other) => other.firstMs - one.firstMs), unread };
}

/** Bytes as Latin-1: fast to search, and no character is lost. */
export const textAt = (file: number, at: number, bytes: number): string => bytesAt(file, at, bytes).toString('latin1');

/** Fewer at the end of the file. */
export function bytesAt(file: number, at: number, bytes: number): Buffer {
  const buffer = Buffer.allocUnsafe(bytes);
  let length = 0;
  while (length < bytes) {
    const read = readSync(file, buffer, length, bytes - length, at + length);
    if (read === 0) break;
    length += read;
  }
  return buffer.subarray(0, length);
}

function timeOf(match: RegExpExecArray | null): number | undefined {
  const timeMs = Date.parse(match?.[1] ?? '');
  return Number.isNaN(timeMs) ? undefined : timeMs;
}

/**
 * The end of the line that an offset lies in; of the line before where one begins there. Clients may name any offset,
 * and a part of a line would tell of its text.
 */
export function endOfLine(file: number, offset: number, size: number): number {
  if (offset === 0) return 0;
  for (let at = offset - 1; at < size; at += STEP_BYTES) {
    const newline = textAt(file, at, Math.min(STEP_BYTES, size - at)).indexOf('\n');
    if (newline !== -1) return at + newline;
  }
  return size;
}

/** The first entry that begins behind an offset. */
function lineBehind(file: number, offset: number): FoundLine | undefined {
  let text = '';
  while (text.length < LINE_BYTES_MAX) {
    const more = textAt(file, offset + text.length, STEP_BYTES);
    text += more;
    const match = NEXT_TIME.exec(text);
    const timeMs = timeOf(match);
    if (match && timeMs !== undefined) return { at: offset + match.index + 1, timeMs };
    if (more.length < STEP_BYTES) return undefined;
  }
  return undefined;
}

/** The offset of a line, or the end: all that is behind it is later than `latestMs`. Found in few steps. */
export function endOfTime(file: number, size: number, latestMs: number): number {
  let [low, high] = [0, size];
  while (high - low > LINE_BYTES_MAX) {
    const middle = Math.floor((low + high) / 2);
    const line = lineBehind(file, middle);
    if (!line || line.at >= high) break;
    if (line.timeMs > latestMs) high = line.at;
    else low = line.at;
  }
  return high;
}
