import { closeSync, fstatSync } from 'node:fs';
import { basename } from 'node:path';
import { codeOf, endOfLine, endOfTime, identify, isCompressedCopy, isGzip, openLog } from './log-file.ts';

/** A file as it was when it was listed. Times in milliseconds since 1970. */
export interface SnapshotFile {
  /** Where it was last found. */
  path: string;
  readonly size: number;
  readonly modifiedMs: number;
  /** As in `LogFile`; undefined for JSONx. */
  readonly id: string | undefined;
  readonly firstMs: number | undefined;
  descriptor: number | undefined;
}

/** The newest files are held open; older ones are opened again by name. */
const OPEN_FILES_MAX = 128;
/** Allows for coarse file times, and for requests in flight. */
const MARGIN_MS = 120_000;
/** How much is read beyond each end of a period, to show that no entries are missing at its edges. */
const EDGE_BYTES = 16 * 1024 * 1024;

function edgeOf(nearestFirst: readonly SnapshotFile[]): readonly SnapshotFile[] {
  let bytes = 0;
  return nearestFirst.filter(({ size }) => (bytes += size) - size < EDGE_BYTES);
}

/** The whole lines of a large uncompressed file that a period and its edges take up; all of any other file. */
export function rangeOf(
  file: number,
  size: number,
  sinceMs = 0,
  untilMs = Infinity,
): readonly [start: number, end: number] {
  if (size <= EDGE_BYTES || isGzip(file)) return [0, size];
  const lineAt = (offset: number): number => (offset <= 0 ? 0 : Math.min(size, endOfLine(file, offset, size) + 1));
  return [
    lineAt(endOfTime(file, size, sinceMs - MARGIN_MS) - EDGE_BYTES),
    lineAt(endOfTime(file, size, untilMs + MARGIN_MS) + EDGE_BYTES),
  ];
}

/** The files of a device at one moment. They are held open, so that rotation does not disturb a read. */
export class LogSnapshot {
  /** Error codes by path. */
  readonly unreadable = new Map<string, string>();
  /** By inode. */
  readonly #files = new Map<bigint, SnapshotFile>();
  readonly #held: SnapshotFile[] = [];
  /** The file that was last found at each path. */
  readonly #byPath = new Map<string, SnapshotFile>();

  /** One that it has under another name takes the new one. */
  add(paths: readonly string[]): void {
    for (const path of paths) {
      try {
        this.#add(path);
      } catch (error) {
        // If rotation has not just renamed it, the chain shows the gap.
        if (codeOf(error) !== 'ENOENT') this.unreadable.set(path, codeOf(error));
      }
    }
  }

  #add(path: string): void {
    let descriptor: number | undefined = openLog(path);
    try {
      const stats = fstatSync(descriptor, { bigint: true });
      if (!stats.isFile()) return;
      const known = this.#files.get(stats.ino);
      if (known) {
        known.path = path;
        this.#byPath.set(path, known);
        return;
      }
      const { id, firstMs } = identify(path, descriptor) ?? {};
      const file = { path, size: Number(stats.size), modifiedMs: Number(stats.mtimeMs), id, firstMs, descriptor };
      this.#files.set(stats.ino, file);
      this.#byPath.set(path, file);
      this.#held.push(file);
      descriptor = undefined;
    } finally {
      if (descriptor !== undefined) closeSync(descriptor);
    }
    this.#held.sort((one, other) => other.modifiedMs - one.modifiedMs);
    for (const oldest of this.#held.splice(OPEN_FILES_MAX)) this.release(oldest);
  }

  /** The files that may have entries of a period, and their neighbours, the newest first. */
  filesOf(sinceMs = 0, untilMs = Infinity): readonly SnapshotFile[] {
    const all = [...this.#files.values()].sort((one, other) => other.modifiedMs - one.modifiedMs);
    const kept = all.filter((file) => !this.#wasCompressed(file, all));
    const files = kept.filter((file) => !isCompressedCopy(file, kept));
    const isEarlier = ({ modifiedMs }: SnapshotFile): boolean => modifiedMs < sinceMs - MARGIN_MS;
    const isLater = ({ firstMs = 0 }: SnapshotFile): boolean => firstMs > untilMs + MARGIN_MS;
    const edges = new Set([...edgeOf(files.filter(isEarlier)), ...edgeOf(files.filter(isLater).reverse())]);
    return files.filter((file) => edges.has(file) || !(isEarlier(file) || isLater(file)));
  }

  /** Whether a compressed copy has replaced the file since it was listed. */
  #wasCompressed({ id, path, descriptor }: SnapshotFile, all: readonly SnapshotFile[]): boolean {
    if (id === undefined || descriptor === undefined || path.endsWith('.gz')) return false;
    return all.some((other) => other.id === id && other.path.endsWith('.gz')) && fstatSync(descriptor).nlink === 0;
  }

  /** Findings tell files apart by name, so one whose successor has taken its path gets another. */
  nameOf(file: SnapshotFile): string {
    return basename(file.path) + (this.#byPath.get(file.path) === file ? '' : ' (since rotated)');
  }

  /** The time of the first entry of all. */
  get oldestMs(): number | undefined {
    const times = [...this.#files.values()].flatMap(({ firstMs }) => firstMs ?? []);
    return times.length === 0 ? undefined : times.reduce((one, other) => Math.min(one, other));
  }

  /** @throws NodeJS.ErrnoException */
  open(file: SnapshotFile): number {
    return (file.descriptor ??= openLog(file.path));
  }

  release(file: SnapshotFile): void {
    if (file.descriptor !== undefined) closeSync(file.descriptor);
    file.descriptor = undefined;
  }

  close(): void {
    for (const file of this.#files.values()) this.release(file);
  }
}
