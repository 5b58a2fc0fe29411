import { constants } from 'node:fs';
import type { Stats } from 'node:fs';
import { lstat, open, realpath, statfs } from 'node:fs/promises';
import type { FileHandle } from 'node:fs/promises';
import { dirname, isAbsolute, resolve } from 'node:path';
import { sandboxHint } from '@coffer/kernel';
import { RequestError, badRequest, invalidField } from '@coffer/sdk';
import type { AuditDevice, AuditDeviceContext } from '@coffer/sdk';
import { Rotation, moveAside, withRotated } from '@coffer/log-rotation';
import type { RotationRules } from '@coffer/log-rotation';
import { makeFolder } from './log-folder.ts';
import { placeOf } from './log-place.ts';
import { parseRotation } from './rotation-options.ts';
import { isSpecialPath, specialPathOf } from './special-paths.ts';

/** How often a file is looked for that was moved or deleted under us, in writes. */
const WRITES_PER_CHECK = 64;
/** The same in milliseconds: on a quiet node so many writes take hours, and all of them would be lost. */
const CHECK_MS = 1000;
/**
 * The longest wait for a write, in milliseconds: a network disk may be away, or a pipe behind standard output may have
 * no reader.
 */
const WRITE_MS_MAX = 10_000;

/** Kept for the bytes of a write: enough for the entries of some batches. */
const ROOM_BYTES = 512 * 1024;
/** For each unit of a text's length. */
const UTF8_BYTES_MAX = 3;

/** Lines that are written together, and share their fate. */
interface Group {
  text: string;
  readonly written: PromiseWithResolvers<undefined>;
}

/** What a file device is opened with. */
export interface FileDeviceOptions {
  /** `stdout`, `stderr`, `discard` or an absolute path. */
  readonly path: string;
  /** Permissions of a new file; 0: leave those that are. */
  readonly mode: number;
  readonly rotation?: RotationRules;
}

/** @throws RequestError for a path or mode that does not fit */
export function parseFileOptions(options: Readonly<Record<string, string>>): FileDeviceOptions {
  const given = options.file_path ?? options.path ?? '';
  const path = specialPathOf(given) ?? given;
  if (path === '') throw badRequest('file_path is required');
  if (!isSpecialPath(path) && !isAbsolute(path))
    throw badRequest(
      'file_path must be an absolute path, "stdout", "stderr" or "discard": a relative one would move the log ' +
        `whenever a node starts in another directory. On this node it stands for "${resolve(path)}"`,
    );
  const { mode: text } = options;
  const rotation = parseRotation(options);
  if (!text) return { path, mode: 0o600, ...rotation };
  const mode = /^0?[0-7]{3,4}$|^0$/.test(text) ? Number.parseInt(text, 8) : Number.NaN;
  if (Number.isNaN(mode)) throw badRequest(`mode "${text}" is not an octal number such as 0600`);
  // A log that can be run is a way to run code (CVE-2025-6000).
  if ((mode & 0o7111) !== 0) throw badRequest(`mode "${text}" must not have execute, set-user or sticky bits`);
  return { path, mode, ...rotation };
}

/** What each line of an audit log begins with, after its prefix: in JSON, and in JSONx. */
const LINE_BEGINS = ['{"time":"', ...['object', 'string', 'number'].map((kind) => `<json:${kind} name="`)];
/** Vault sorts the members of an entry, so that only its end tells it from other JSON. */
const VAULT_ENTRY = /^\{"(?:auth|error|request)":.*"type":"(?:request|response)"\}$/;
/** The start of a file that is checked, in bytes. */
const HEAD_BYTES = 2 ** 16;
const PREFIX = /^[\w@.:-]{0,64} ?(?=[{<])/;

/**
 * The caller names the file of a device. It must not be a file with another purpose, such as a key, a script or the
 * store itself, which lines at its end would break or change (CVE-2025-6000). Its first line may have been torn off.
 *
 * @throws RequestError
 */
async function refuseOther(file: FileHandle): Promise<void> {
  const { buffer, bytesRead } = await file.read(Buffer.alloc(HEAD_BYTES), 0, HEAD_BYTES, 0);
  const lines = buffer.toString('latin1', 0, bytesRead).split('\n');
  const first = lines.filter((line) => line !== '').slice(0, 2);
  if (!isVaultEntry(first[0] ?? '') && !first.every(isAuditLine))
    throw badRequest('file_path names an existing file that is not an audit log: move it, or choose another path');
}

const isVaultEntry = (line: string): boolean => VAULT_ENTRY.test(line.replace(PREFIX, ''));

/** Also of a line whose end is missing. */
function isAuditLine(line: string): boolean {
  const entry = line.replace(PREFIX, '');
  return LINE_BEGINS.some((begin) => entry.startsWith(begin) || begin.startsWith(entry));
}

/** Whether the last line is whole: a process that was killed may have left half of one. */
async function endsWithLine(file: FileHandle, size: number): Promise<boolean> {
  const { buffer } = await file.read(Buffer.alloc(1), 0, 1, size - 1);
  return buffer[0] === 0x0a;
}

/**
 * The owner of a file can read, empty and replace it, whatever its mode. Root can do so anyway.
 *
 * @returns what is wrong with the file
 */
function offenceOf(found: Stats): string | undefined {
  if (!found.isFile()) return 'expected a file, not a device or a pipe';
  if (found.nlink > 1) return 'expected a file without additional hard links';
  const self = process.geteuid?.();
  if (self !== undefined && found.uid !== self && found.uid !== 0) return 'the file belongs to another user';
  return undefined;
}

/**
 * For lines at the end. A link in the place of the file is not followed. A pipe that nobody reads fails, and does not
 * hang.
 */
const OPEN_FLAGS =
  constants.O_RDWR | constants.O_APPEND | constants.O_CREAT | constants.O_NOFOLLOW | constants.O_NONBLOCK;
/** A rotation may take the file away while it is opened: then the next one is tried. */
const OPEN_ATTEMPTS = 3;

/** Opens the file that lies at a path without links. @throws RequestError while a folder on the way is a link */
async function openAt(place: string, mode: number): Promise<FileHandle> {
  for (let attempt = 0; attempt < OPEN_ATTEMPTS; attempt++) {
    const file = await open(place, OPEN_FLAGS, mode);
    if (await liesAt(file, place)) return file;
    await file.close();
  }
  throw invalidField('file_path', `"${place}" changed while it was being opened`);
}

async function liesAt(file: FileHandle, place: string): Promise<boolean> {
  const { ino } = await file.stat();
  const found = await Promise.all([realpath(place), lstat(place)]).catch(() => undefined);
  return found?.[0] === place && found[1].ino === ino;
}

const tooSlow = (): Error => new Error(`write timed out after ${String(WRITE_MS_MAX / 1000)} s`);

/**
 * Appends lines to a file. Lines that arrive while a write is under way form the next write. A file that was moved or
 * deleted is noticed and made anew.
 */
export class FileDevice implements AuditDevice {
  readonly #options: FileDeviceOptions;
  readonly #context: AuditDeviceContext;
  readonly #rotation: Rotation | undefined;
  /** One write is under way at a time. */
  readonly #room = Buffer.allocUnsafeSlow(ROOM_BYTES);
  #file: FileHandle | undefined;
  /** The path without links. */
  #place = '';
  #inode = 0;
  /** Whether lines fill a disk, and not a pipe or a device. */
  #fills = false;
  #waiting: Group | undefined;
  #writing = false;
  /** The write under way has taken too long. */
  #hangs = false;
  #writes = 0;
  #checkedMs: number;
  /** A write failed: half a line may be in the file, and the next begins on a line of its own. */
  #torn = false;
  #reopening: Promise<void> | undefined;
  #flushed: Promise<void> = Promise.resolve();

  private constructor(options: FileDeviceOptions, context: AuditDeviceContext) {
    this.#options = options;
    this.#context = context;
    this.#checkedMs = context.clock.monotonicMs();
    this.#rotation = options.rotation && new Rotation(options.rotation, () => context.clock.nowMs());
  }

  /**
   * Opens the file, and makes its folder if need be.
   *
   * @throws RequestError where the file cannot be opened: the text names the reason but not what lies there
   */
  static async open(options: FileDeviceOptions, context: AuditDeviceContext): Promise<FileDevice> {
    const device = new FileDevice(options, context);
    try {
      await device.#openFile();
    } catch (cause) {
      if (cause instanceof RequestError) throw cause;
      const code = typeof cause === 'object' && cause !== null && 'code' in cause ? String(cause.code) : 'unknown';
      throw badRequest(
        `sanity check failed; unable to open "${options.path}" for writing: ${code}${sandboxHint(cause)}`,
      );
    }
    return device;
  }

  async #openFile(): Promise<void> {
    const { path, mode } = this.#options;
    if (isSpecialPath(path)) return;
    const isFirst = this.#place === '';
    this.#place = await placeOf(path, this.#context);
    // Not later: a folder that vanishes under a device may be a disk that is gone, and somebody must hear of it.
    if (isFirst) await makeFolder(dirname(this.#place), this.#context.logFolders);
    const file = await openAt(this.#place, mode === 0 ? 0o600 : mode);
    try {
      const found = await file.stat();
      this.#judge(found);
      // Devices and pipes belong to others: a mode of ours would be their trouble.
      if (found.isFile()) {
        if (found.size > 0) {
          await refuseOther(file);
          this.#torn ||= !(await endsWithLine(file, found.size));
        }
        if (mode !== 0 && (found.mode & 0o777) !== mode) await file.chmod(mode);
      }
      this.#inode = found.ino;
      this.#rotation?.opened(found);
      this.#fills = found.isFile();
    } catch (error) {
      await file.close();
      throw error;
    }
    this.#file = file;
  }

  /** Others may have made a file beforehand, or in the place of one that was rotated. @throws RequestError */
  #judge(found: Stats): void {
    const offence = offenceOf(found);
    if (offence === undefined) return;
    const { path } = this.#options;
    if (this.#context.standing !== 'older') throw badRequest(`file_path "${path}": ${offence}`);
    this.#context.log.warn(
      'audit file is not allowed for new devices; enable a device with another file, then disable this one',
      { path, offence },
    );
  }

  write(line: string): Promise<void> {
    if (this.#options.path === 'discard') return Promise.resolve();
    if (this.#hangs) return Promise.reject(tooSlow());
    const group = (this.#waiting ??= { text: '', written: Promise.withResolvers() });
    group.text += `${line}\n`;
    if (!this.#writing) this.#flushed = this.#flush();
    return group.written.promise;
  }

  async #flush(): Promise<void> {
    this.#writing = true;
    // One write for all requests of this turn of the event loop.
    await new Promise(setImmediate);
    while (this.#waiting) {
      const group = this.#waiting;
      this.#waiting = undefined;
      const cancel = this.#context.clock.after(WRITE_MS_MAX, () => this.#giveUp(group));
      try {
        await this.#writeText(group.text);
        group.written.resolve(undefined);
      } catch (error) {
        group.written.reject(error);
      }
      cancel();
      this.#hangs = false;
    }
    this.#writing = false;
  }

  /** The write may still come to its end: until then there is no other, and nobody waits. */
  #giveUp(group: Group): void {
    this.#hangs = true;
    group.written.reject(tooSlow());
    this.#waiting?.written.reject(tooSlow());
    this.#waiting = undefined;
  }

  async #writeText(text: string): Promise<void> {
    const { path } = this.#options;
    if (path === 'stdout' || path === 'stderr') {
      await new Promise<void>((resolve, reject) =>
        process[path].write(text, (error) => (error ? reject(error) : resolve())),
      );
      return;
    }
    if (!this.#file || (this.#isCheckDue() && (await this.#wasMoved()))) await this.reopen();
    if (this.#rotation?.isDue && this.#fills) await this.#rotate();
    // SIGHUP may have closed the file meanwhile.
    while (this.#reopening) await this.#reopening;
    if (!this.#file) throw new Error('the audit file is not open');
    try {
      await this.#append(this.#file, this.#torn ? `\n${text}` : text);
      this.#torn = false;
      this.#rotation?.wrote(text.length);
    } catch (error) {
      this.#torn = true;
      throw error;
    }
  }

  /** As `appendFile`, which makes a buffer for each text, and takes twice the time. */
  async #append(file: FileHandle, text: string): Promise<void> {
    const fits = text.length * UTF8_BYTES_MAX <= this.#room.length;
    const bytes = fits ? this.#room.subarray(0, this.#room.write(text)) : Buffer.from(text);
    for (let at = 0; at < bytes.length;) at += (await file.write(bytes, at)).bytesWritten;
  }

  /** The file makes room for the next one. Where it cannot be moved, it is written on. */
  async #rotate(): Promise<void> {
    try {
      await moveAside(this.#place, this.#context.clock.nowMs());
    } catch (error) {
      this.#rotation?.postpone();
      this.#context.log.warn('failed to rotate the audit file; writing continues to the current file', {
        path: this.#place,
        error,
      });
    }
    await this.reopen();
  }

  #isCheckDue(): boolean {
    const nowMs = this.#context.clock.monotonicMs();
    if (++this.#writes % WRITES_PER_CHECK !== 0 && nowMs - this.#checkedMs < CHECK_MS) return false;
    this.#checkedMs = nowMs;
    return true;
  }

  async #wasMoved(): Promise<boolean> {
    try {
      return (await lstat(this.#place)).ino !== this.#inode;
    } catch (error) {
      this.#context.log.warn('the audit file was removed; creating a new one', { path: this.#options.path, error });
      return true;
    }
  }

  /** One at a time: a signal may come while a write opens the file anew, and no handle may be lost. */
  reopen(): Promise<void> {
    this.#reopening ??= this.#openAnew().finally(() => {
      this.#reopening = undefined;
    });
    return this.#reopening;
  }

  async #openAnew(): Promise<void> {
    const before = this.#file;
    this.#file = undefined;
    await before?.close();
    await this.#openFile();
  }

  async room(): Promise<{ readonly freeBytes: number; readonly totalBytes: number } | undefined> {
    if (!this.#fills) return undefined;
    const { bavail, blocks, bsize } = await statfs(dirname(this.#place));
    return { freeBytes: bavail * bsize, totalBytes: blocks * bsize };
  }

  /** None for standard output and for `discard`. */
  async files(): Promise<readonly string[]> {
    // Its own path also while that file is deleted: an empty list would say that it keeps no files.
    return this.#fills ? [...new Set([...(await withRotated(this.#place)), this.#place])] : [];
  }

  async close(): Promise<void> {
    await this.#flushed;
    await this.#file?.close();
    this.#file = undefined;
  }
}
