import { spawnSync } from 'node:child_process';
import { accessSync, closeSync, constants, openSync, readSync, statSync } from 'node:fs';
import { isWindows } from '@coffer/kernel';

/**
 * A failed `process.execve` aborts Node, and no check foresees every failure. `env` takes the last step: it runs
 * scripts without a shebang, exits with 126 or 127, and unlike a shell, changes no variable.
 */
const ENV = '/usr/bin/env';
const CANNOT_EXECUTE = 126;
const SHEBANG_BYTES_MAX = 256;

/** If not, start the command as a child process, which also reports why it cannot run. */
export function canReplaceProcess(command: readonly string[], env: NodeJS.ProcessEnv): boolean {
  const [name = ''] = command;
  // As PID 1, a program without a handler would ignore SIGTERM.
  if (isWindows || !process.execve || process.pid === 1) return false;
  // `env` would take such a name for an option or a variable, and macOS hides the loader's variables from it.
  if (/^-|=/.test(name) || Object.keys(env).some((key) => key.startsWith('DYLD_'))) return false;
  const folders = (env.PATH ?? '/usr/bin:/bin').split(':');
  const candidates = name.includes('/') ? [name] : folders.map((folder) => `${folder || '.'}/${name}`);
  if (!candidates.some((file) => isRunnable(file))) return false;
  // This runs no program, but shows that `env` starts with arguments and variables of this size.
  return spawnSync(ENV, ['/dev/null', ...command], { env, stdio: 'ignore' }).status === CANNOT_EXECUTE;
}

/** Call it after `canReplaceProcess`, and when all output has been written. It does not return. */
export function replaceProcess(command: readonly string[], env: NodeJS.ProcessEnv): void {
  // Node makes pipes non-blocking, and most programs fail on EAGAIN. No public API undoes that.
  for (const stream of [process.stdin, process.stdout, process.stderr])
    (stream as { _handle?: { setBlocking?: (isBlocking: boolean) => void } })._handle?.setBlocking?.(true);
  // Node ignores these. The program would inherit that, whereas a caught signal gets its default action back.
  for (const signal of ['SIGPIPE', 'SIGXFSZ']) process.on(signal, () => undefined);
  process.execve?.(ENV, [ENV, ...command], env);
}

function isRunnable(file: string): boolean {
  try {
    if (!statSync(file).isFile()) return false;
    accessSync(file, constants.X_OK);
    const interpreter = interpreterOf(file);
    if (interpreter !== undefined) accessSync(interpreter, constants.X_OK);
    return true;
  } catch (error) {
    if ((error as NodeJS.ErrnoException).syscall === undefined) throw error;
    return false;
  }
}

function interpreterOf(file: string): string | undefined {
  const start = Buffer.alloc(SHEBANG_BYTES_MAX);
  const descriptor = openSync(file, 'r');
  try {
    readSync(descriptor, start);
    return /^#![ \t]*([^ \t\n\0]+)/.exec(start.toString())?.[1];
  } finally {
    closeSync(descriptor);
  }
}
