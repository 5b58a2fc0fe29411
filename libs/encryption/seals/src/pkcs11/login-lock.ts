import { closeSync, openSync } from 'node:fs';
import { constants } from 'node:os';
import koffi from 'koffi';

const [LOCK_EX, LOCK_NB] = [2, 4];
const POLL_MS = 10;
/** Any local user can hold the lock, and must not keep a node sealed by that. */
const WAIT_MS_MAX = 5000;

const libc = koffi.load(null);
const flock = libc.func('int flock(int, int)');
const usleep = libc.func('int usleep(unsigned int)');

/** Blocks. */
export const pause = (ms: number): void => void usleep(ms * 1000);

/**
 * Serializes the logins of all nodes and commands on this machine, so that each sees the token's count of the failures
 * before it. The lock is on a file that they share already. Blocks.
 */
export function withLoginLock(library: string, logIn: () => void): void {
  const file = openSync(library.includes('/') ? library : process.execPath, 'r');
  const isHeldElsewhere = (): boolean =>
    flock(file, LOCK_EX | LOCK_NB) !== 0 && koffi.errno() === constants.errno.EWOULDBLOCK;
  try {
    for (let waitedMs = 0; waitedMs < WAIT_MS_MAX && isHeldElsewhere(); waitedMs += POLL_MS) pause(POLL_MS);
    logIn();
  } finally {
    closeSync(file);
  }
}
