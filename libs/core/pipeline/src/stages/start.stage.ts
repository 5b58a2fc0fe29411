import { RequestError, badRequest } from '@coffer/sdk';
import type { Request } from '@coffer/sdk';
import type { LiveMount } from '@coffer/core-api';
import type { CoreServices } from '../node-status.ts';

/**
 * How long a request waits for its mount to start, and how many do: they take up room that requests of other mounts
 * need.
 */
const WAIT_MS_MAX = 5000;
const WAITING_MAX = 64;

/** By start. */
const waiting = new WeakMap<Promise<void>, number>();

/**
 * Waits for a mount that is starting.
 *
 * @throws RequestError `gateway-timeout` where the client gives up first; what it is to be told where the start takes
 * longer, or fails
 */
export async function untilStarted(mount: LiveMount, { signal }: Request, { router }: CoreServices): Promise<void> {
  const { starting, entry } = mount;
  if (!starting) return;
  const before = waiting.get(starting) ?? 0;
  if (before >= WAITING_MAX) throw stillStarting(mount);
  waiting.set(starting, before + 1);
  try {
    await inTime(mount, starting, signal);
  } finally {
    waiting.set(starting, (waiting.get(starting) ?? 1) - 1);
  }
  const unavailable = router.byAccessor(entry.accessor)?.unavailable;
  if (unavailable !== undefined) throw new RequestError('internal', unavailable, { retryAfterSeconds: 1 });
}

function inTime(mount: LiveMount, starting: Promise<void>, signal: AbortSignal): Promise<void> {
  return new Promise((resolve, reject) => {
    const giveUp = (): void => reject(new RequestError('gateway-timeout'));
    if (signal.aborted) return giveUp();
    signal.addEventListener('abort', giveUp, { once: true });
    const cancel = mount.context.clock.after(WAIT_MS_MAX, () => reject(stillStarting(mount)));
    void starting.then(resolve).finally(() => {
      cancel();
      signal.removeEventListener('abort', giveUp);
    });
  });
}

function stillStarting({ behind, type, prefix }: LiveMount): RequestError {
  if (behind && type.upgradeNotice !== undefined) return badRequest(type.upgradeNotice);
  const what = behind ? 'the data of the mount at' : 'the mount at';
  const doing = behind ? 'is being upgraded' : 'is starting';
  return new RequestError('unavailable', `${what} ${prefix} ${doing}; try again`, { retryAfterSeconds: 1 });
}
