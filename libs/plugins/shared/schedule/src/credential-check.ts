import { within } from '@coffer/kernel';
import { RequestError } from '@coffer/sdk';
import type { MountContext } from '@coffer/sdk';

const TIMEOUT_MS = 5000;

/** Authenticates on a new connection. @throws RequestError if that fails for any reason */
export type Authenticate<C> = (credential: C, signal: AbortSignal) => Promise<unknown>;

/** Whether a server is seen to accept a credential within five seconds. If not, the reason is logged. */
export async function isAccepted<C>(
  mount: MountContext,
  authenticate: Authenticate<C>,
  credential: C,
): Promise<boolean> {
  const timeout = new RequestError('outside-failed', 'the server did not respond');
  try {
    await within(mount.clock, TIMEOUT_MS, timeout, (limit) =>
      authenticate(credential, AbortSignal.any([limit, mount.signal])),
    );
    return true;
  } catch (error) {
    if (!(error instanceof RequestError)) throw error;
    mount.log.warn('failed to verify a root credential', { reason: error.message });
    return false;
  }
}
