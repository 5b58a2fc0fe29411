import { readSystemFile } from './swap.ts';
import type { ReadSystemFile } from './swap.ts';

const NAMES: Partial<Record<NodeJS.Platform, string>> = { darwin: 'macOS', win32: 'Windows' };
const RISK = 'freed memory is not cleared, and may keep unseal keys and secrets';

/** @returns a warning unless glibc overwrites freed memory, as the launcher tells it to */
export function platformWarning(
  { platform, env }: Pick<NodeJS.Process, 'platform' | 'env'> = process,
  read: ReadSystemFile = readSystemFile,
): string | undefined {
  const unsupported = (name: string): string =>
    `production servers are supported only on Linux with glibc: on ${name}, ${RISK}`;
  if (platform !== 'linux') return unsupported(NAMES[platform] ?? platform);
  if (/\/ld-musl-|musl\/(lib\/)?libc\.so/.test(read('/proc/self/maps') ?? '')) return unsupported('musl');
  return env.MALLOC_PERTURB_ === undefined ? `${RISK}: set MALLOC_PERTURB_=255` : undefined;
}
