import { existsSync, readFileSync } from 'node:fs';
import { posix } from 'node:path';

/** Reads a file of `/proc` or `/sys`. @returns undefined where this system has none */
export type ReadSystemFile = (path: string) => string | undefined;

export const readSystemFile: ReadSystemFile = (path) => (existsSync(path) ? readFileSync(path, 'utf8') : undefined);

/** @returns a warning where Linux may write this process's memory to swap: Node cannot lock its memory */
export function swapWarning(read: ReadSystemFile = readSystemFile): string | undefined {
  const [, ...rows] = (read('/proc/swaps') ?? '').trim().split('\n');
  const devices = rows.map((row) => row.split(/\s/)[0]);
  if (devices.length === 0 || cgroupForbidsSwap(read)) return undefined;
  return (
    `swap is enabled (${devices.join(', ')}) and memory is not locked: keys and secrets can be written to disk. ` +
    'Disable or encrypt swap, or set MemorySwapMax=0 for the service'
  );
}

/** The limit of any cgroup (version 2) above the process applies to it. */
function cgroupForbidsSwap(read: ReadSystemFile): boolean {
  const own = /^0::(\/.*)$/m.exec(read('/proc/self/cgroup') ?? '')?.[1];
  if (own === undefined) return false;
  for (let group = own; ; group = posix.dirname(group)) {
    if (read(posix.join('/sys/fs/cgroup', group, 'memory.swap.max'))?.trim() === '0') return true;
    if (group === '/') return false;
  }
}
