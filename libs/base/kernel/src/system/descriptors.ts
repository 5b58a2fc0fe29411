import { readFileSync } from 'node:fs';

/**
 * How many files and sockets a process may have open.
 *
 * @param limits the text of `/proc/self/limits`
 * @returns Infinity where it does not say
 */
export function descriptorsWithin(limits: string): number {
  const [, soft = Number.POSITIVE_INFINITY] = /^Max open files +(\d+)/m.exec(limits) ?? [];
  return Number(soft);
}

/** The same for this process. Other systems than Linux do not tell. */
export function descriptorsMax(): number {
  try {
    return descriptorsWithin(readFileSync('/proc/self/limits', 'utf8'));
  } catch (error) {
    if (error instanceof Error && 'code' in error && error.code === 'ENOENT') return Number.POSITIVE_INFINITY;
    throw error;
  }
}
