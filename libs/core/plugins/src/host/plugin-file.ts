import { createHash } from 'node:crypto';
import { constants } from 'node:fs';
import type { BigIntStats } from 'node:fs';
import { open, realpath, stat } from 'node:fs/promises';
import type { FileHandle } from 'node:fs/promises';
import { join, sep } from 'node:path';
import type { PluginFileCheck, PluginFileProblem, PluginSettings } from '@coffer/core-api';
import { rejectOnWindows, sandboxHint } from '@coffer/kernel';

const WRITABLE_BY_OTHERS = 0o022;
const EXECUTABLE = 0o111;
const CHUNK_BYTES = 1024 * 1024;

/** The plugin directory, or the file in it, cannot be used. */
export class PluginFileError extends Error {
  readonly code: PluginFileProblem;

  constructor(code: PluginFileProblem, message: string, options?: ErrorOptions) {
    super(message, options);
    this.code = code;
  }
}

/** The open file of a plugin. The descriptor is what runs, so nobody can put another file at its path meanwhile. */
export class PluginFile {
  readonly path: string;
  readonly handle: FileHandle;
  readonly #opened: BigIntStats;

  private constructor(path: string, handle: FileHandle, opened: BigIntStats) {
    this.path = path;
    this.handle = handle;
    this.#opened = opened;
  }

  /** The caller closes `handle`. @throws Error for what is no executable file within the plugin directory */
  static async open({ directory, fileCheck }: PluginSettings, command: string): Promise<PluginFile> {
    rejectOnWindows('external plugins', 'spawn');
    if (directory === undefined)
      throw new PluginFileError('directory', 'plugin_directory is not configured on this node');
    if (command.split('/').includes('..')) throw new Error('command: path cannot contain parent references');
    const root = await resolved('directory', directory, 'plugin_directory');
    const path = await resolved('file', join(root, command), `the command "${command}" in the plugin directory`);
    if (!path.startsWith(join(root, sep)))
      throw new Error('cannot execute files outside of configured plugin directory');
    if (fileCheck) checkOwner('directory', 'plugin_directory', await stat(root, { bigint: true }), fileCheck);
    // Opening a FIFO would block otherwise.
    const handle = await open(path, constants.O_RDONLY | constants.O_NOFOLLOW | constants.O_NONBLOCK);
    try {
      const stats = await handle.stat({ bigint: true });
      if (!stats.isFile() || !(Number(stats.mode) & EXECUTABLE))
        throw new PluginFileError('file', `the command "${command}" is not an executable file`);
      if (fileCheck) checkOwner('file', `the command "${command}"`, stats, fileCheck);
      return new PluginFile(path, handle, stats);
    } catch (error) {
      await handle.close();
      throw error;
    }
  }

  /** @param sha256 lower-case hex. @throws Error */
  async verify(sha256: string): Promise<void> {
    const hash = createHash('sha256');
    const chunk = Buffer.allocUnsafe(CHUNK_BYTES);
    for (let position = 0; ;) {
      const { bytesRead } = await this.handle.read(chunk, 0, chunk.length, position);
      if (bytesRead === 0) break;
      hash.update(chunk.subarray(0, bytesRead));
      position += bytesRead;
    }
    if (hash.digest('hex') !== sha256)
      throw new PluginFileError('file', 'checksums did not match: the file is not the one whose sha256 is registered');
    await this.checkUnchanged();
  }

  /** A descriptor does not keep others from writing to the file; a running program does. @throws Error */
  async checkUnchanged(): Promise<void> {
    const { ctimeNs } = await this.handle.stat({ bigint: true });
    if (ctimeNs !== this.#opened.ctimeNs) throw new Error('the file changed while the plugin was starting');
  }
}

async function resolved(problem: PluginFileProblem, path: string, what: string): Promise<string> {
  try {
    return await realpath(path);
  } catch (error) {
    const { code = 'unknown error' } = error as NodeJS.ErrnoException;
    const reason = code === 'ENOENT' ? 'does not exist' : `cannot be read (${code})`;
    throw new PluginFileError(problem, `${what} ${reason}${sandboxHint(error)}`, { cause: error });
  }
}

function checkOwner(
  problem: PluginFileProblem,
  what: string,
  stats: BigIntStats,
  { uid = process.getuid?.(), mode }: PluginFileCheck,
): void {
  if (Number(stats.uid) !== uid)
    throw new PluginFileError(
      problem,
      `${what} is owned by user ${String(stats.uid)}, expected ${String(uid)}: see plugin_file_uid`,
    );
  const permissions = Number(stats.mode) & 0o777;
  if (permissions & WRITABLE_BY_OTHERS && permissions !== mode)
    throw new PluginFileError(problem, `${what} is writable by group or others: see plugin_file_permissions`);
}
