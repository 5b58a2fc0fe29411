import { accessSync, closeSync, constants, openSync, statSync } from 'node:fs';
import { lstat, open, rm, stat } from 'node:fs/promises';
import type { FileHandle } from 'node:fs/promises';
import { dirname, join, sep } from 'node:path';
import { Rotation, archivesOf, moveAside } from '@coffer/log-rotation';
import type { RotationRules } from '@coffer/log-rotation';

/** `log_file` and how it is rotated. */
export interface LogFileSettings {
  /** A file, or a folder for one that is called as Vault's. */
  readonly path: string;
  readonly rotation: RotationRules;
  /** Older files that are kept; 0: all. Negative: none. */
  readonly archivesMax: number;
}

/** `log_rotate_…` of a configuration. */
export interface RotationMembers {
  readonly logRotateBytes?: number;
  readonly logRotateSeconds?: number;
  readonly logRotateMaxFiles?: number;
}

/** Vault's `log_rotate_duration`. */
const ROTATE_SECONDS = 86_400;

/** A log file as a configuration has it; there is a new one each day where that does not say anything else. */
export function logFileSettings(path: string, members: RotationMembers): LogFileSettings {
  const { logRotateBytes: bytesMax = 0, logRotateSeconds = ROTATE_SECONDS, logRotateMaxFiles = 0 } = members;
  return { path, rotation: { bytesMax, ageMsMax: logRotateSeconds * 1000 }, archivesMax: logRotateMaxFiles };
}

const NAME = 'vault.log';
const MODE = 0o600;
/** Waits for a slow disk, in characters; more is lost. */
const WAITING_MAX = 4 << 20;

/** The log in a file, beside standard error. A disk that does not work loses lines and holds nobody up. */
export class LogFile {
  readonly #path: string;
  readonly #settings: LogFileSettings;
  readonly #rotation: Rotation;
  readonly #nowMs: () => number;
  #file: FileHandle | undefined;
  #waiting: string[] = [];
  #length = 0;
  #flushing: Promise<void> | undefined;
  #isFailing = false;
  /** Lines that nobody was told of yet. */
  #lost = 0;

  /** Told once when lines are lost, until the file takes some again. */
  onFailure: (error: unknown) => void = () => undefined;
  /** Told how many lines the file lacks, as soon as it takes some again. */
  onLost: (lines: number) => void = () => undefined;
  /** Told when the file could not make room; it takes lines all the same. */
  onRotationFailure: (error: unknown) => void = () => undefined;

  /**
   * @param nowMs milliseconds since 1970
   * @throws NodeJS.ErrnoException where the file cannot be written
   */
  constructor(settings: LogFileSettings, nowMs: () => number) {
    this.#settings = settings;
    this.#path = fileOf(settings);
    this.#rotation = new Rotation(settings.rotation, nowMs);
    this.#nowMs = nowMs;
    closeSync(openSync(this.#path, 'a', MODE));
  }

  readonly write = (line: string): void => {
    if (this.#length > WAITING_MAX) return void this.#lost++;
    this.#waiting.push(line);
    this.#length += line.length;
    this.#flushing ??= this.#flush().finally(() => {
      this.#flushing = undefined;
    });
  };

  /** SIGHUP: somebody else has moved the file away. */
  async reopen(): Promise<void> {
    await this.#flushing;
    await this.#close();
  }

  async #flush(): Promise<void> {
    // Lines of the same moment are one write.
    await Promise.resolve();
    while (this.#waiting.length > 0) {
      const lines = this.#waiting;
      this.#waiting = [];
      this.#length = 0;
      try {
        await this.#append(lines.join(''));
        this.#isFailing = false;
        this.#tellLost();
      } catch (error) {
        this.#lost += lines.length;
        if (!this.#isFailing) this.onFailure(error);
        this.#isFailing = true;
        await this.#close();
      }
    }
  }

  #tellLost(): void {
    const lost = this.#lost;
    this.#lost = 0;
    if (lost > 0) this.onLost(lost);
  }

  async #append(text: string): Promise<void> {
    if (this.#file && !(await isAt(this.#file, this.#path))) await this.#close();
    if (this.#rotation.isDue) await this.#rotate();
    if (!this.#file) {
      this.#file = await open(this.#path, 'a', MODE);
      const found = await this.#file.stat();
      this.#rotation.opened(found);
      // A full disk may have taken half a line.
      if (this.#isFailing && found.size > 0) await this.#file.appendFile('\n');
    }
    await this.#file.appendFile(text);
    this.#rotation.wrote(text.length);
  }

  /** The file makes room for the next one. Where it cannot be moved, it is written on. */
  async #rotate(): Promise<void> {
    try {
      // What `/dev/stdout` and other links lead to belongs to others. Who reads a pipe would take a close for its end.
      if (!(await lstat(this.#path)).isFile()) return this.#rotation.postpone();
      await moveAside(this.#path, this.#nowMs());
      await this.#removeOld();
    } catch (error) {
      this.#rotation.postpone();
      this.onRotationFailure(error);
    }
    await this.#close();
  }

  async #removeOld(): Promise<void> {
    const { archivesMax } = this.#settings;
    if (archivesMax === 0) return;
    const archives = await archivesOf(this.#path);
    for (const path of archives.slice(0, Math.max(0, archives.length - Math.max(0, archivesMax)))) await rm(path);
  }

  async #close(): Promise<void> {
    const file = this.#file;
    this.#file = undefined;
    await file?.close().catch(() => undefined);
  }
}

/** False for a file that was removed or moved: nobody would find its lines, and its room would not be given back. */
async function isAt(file: FileHandle, path: string): Promise<boolean> {
  const [held, named] = await Promise.all([file.stat(), stat(path).catch(() => undefined)]);
  return held.ino === named?.ino && held.dev === named.dev;
}

/** Makes nothing. @throws NodeJS.ErrnoException where a `LogFile` could not be written */
export function checkLogFile(settings: LogFileSettings): void {
  const file = fileOf(settings);
  if (statSync(file, { throwIfNoEntry: false })) accessSync(file, constants.W_OK);
  else accessSync(`${dirname(file)}/`, constants.W_OK | constants.X_OK);
}

const fileOf = ({ path }: LogFileSettings): string => (isFolder(path) ? join(path, NAME) : path);

const isFolder = (path: string): boolean =>
  path.endsWith('/') || path.endsWith(sep) || (statSync(path, { throwIfNoEntry: false })?.isDirectory() ?? false);
