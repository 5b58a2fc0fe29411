import { AsyncLocalStorage } from 'node:async_hooks';
import { once } from 'node:events';
import { connect, createServer } from 'node:net';
import type { AddressInfo } from 'node:net';
import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';
import type { NodeParts } from '../node-parts.ts';

/** More than Node reads at once, in bytes. */
const READ_BYTES = 256 * 1024;
/** Node copies texts that are shorter than 16 KiB to its stack before it writes them. */
const WRITTEN_LENGTH = 16 * 1024 - 1;

/**
 * Overwrites memory that held keys and is no longer in use. Keys travel as texts in requests, answers and records, and
 * a text cannot be wiped: its bytes would stay until something else needs the place. Nothing is served meanwhile: for
 * some 0.1 s, and for seconds where the heap is large.
 *
 * @throws NodeJS.ErrnoException where no socket can be had
 */
async function clearFreedMemory(): Promise<void> {
  await clearSocketBuffers();
  clearFreedObjects();
}

/**
 * Node reads all sockets into one buffer, and writes short texts from one place. A short message leaves the end of a
 * longer one there: so a long one without contents is sent through both.
 */
async function clearSocketBuffers(): Promise<void> {
  const server = createServer((socket) => void socket.on('error', () => socket.destroy()).resume());
  try {
    server.listen(0, '127.0.0.1');
    await once(server, 'listening');
    const socket = connect((server.address() as AddressInfo).port, '127.0.0.1');
    await once(socket, 'connect');
    socket.write('\0'.repeat(WRITTEN_LENGTH), 'latin1');
    socket.resume().end(Buffer.alloc(READ_BYTES));
    await once(socket, 'close');
  } finally {
    server.close();
  }
}

function clearFreedObjects(): void {
  setFlagsFromString('--expose-gc');
  setFlagsFromString('--clear-free-memory');
  try {
    const collect = runInNewContext('gc') as NodeJS.GCFunction;
    // Young objects move; what they leave behind is not cleared, but given back by a collection of the last resort.
    collect({ type: 'minor' });
    for (let run = 0; run < 2; run++) collect({ type: 'major', execution: 'sync', flavor: 'last-resort' });
  } finally {
    setFlagsFromString('--no-clear-free-memory');
    setFlagsFromString('--no-expose-gc');
  }
}

/**
 * How long after sealing, in milliseconds. First when what is under way, such as the response with new key shares, was
 * sent. Then again when the timers of the last requests have ended, which keep their async context and so the services.
 */
const FORGET_MS = [1000, 8000];

/** The async context of the request that seals refers to all services: within it, none would be collected. */
const outsideRequests = AsyncLocalStorage.snapshot();

/** @param isWanted asked then: whether the keys are still not needed */
export function clearFreedMemorySoon(
  { clock, log, clearFreedMemory: clearNow = clearFreedMemory }: Pick<NodeParts, 'clock' | 'log' | 'clearFreedMemory'>,
  isWanted: () => boolean,
): void {
  const clear = (): void => {
    if (!isWanted()) return;
    clearNow().catch((error: unknown) => log.warn('failed to clear memory that held keys', { error }));
  };
  for (const ms of FORGET_MS) outsideRequests(() => clock.after(ms, clear));
}
