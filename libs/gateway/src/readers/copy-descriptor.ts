import type { Socket } from 'node:net';
import { platform } from 'node:os';

/** Makes a second descriptor of a TCP connection. Undefined: it is closed, or the process has no descriptor left. */
export type CopyDescriptor = (socket: Socket) => number | undefined;

/** `F_DUPFD_CLOEXEC` of `fcntl.h`. */
const COPY_COMMANDS: Partial<Record<NodeJS.Platform, number>> = { linux: 1030, darwin: 67 };
/** Behind those of the standard streams. */
const LOWEST = 3;

/** Whether `loadCopyDescriptor` knows this system. */
export const copiesDescriptors = (): boolean => platform() in COPY_COMMANDS;

/**
 * Node can pass a socket to a thread, too. But it refuses one that was read, and child processes would inherit its
 * copy: the library of a hardware seal runs in one. So this calls `fcntl(2)`.
 *
 * @throws Error where the C library cannot be called
 */
export async function loadCopyDescriptor(): Promise<CopyDescriptor> {
  const command = COPY_COMMANDS[platform()];
  if (command === undefined) throw new Error(`connections cannot go to other threads on ${platform()}`);
  const { default: koffi } = await import('koffi');
  const fcntl = koffi.load(null).func('int fcntl(int, int, ...)') as (...words: (number | 'int')[]) => number;
  return (socket) => {
    // Node has no public name for it.
    const own = (socket as { _handle?: { fd?: number } | null })._handle?.fd ?? -1;
    const copy = own < 0 ? -1 : fcntl(own, command, 'int', LOWEST);
    return copy < 0 ? undefined : copy;
  };
}
