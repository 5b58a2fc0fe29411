import type { Clock, Log } from '@coffer/kernel';
import { callEngine, faultOf } from '@coffer/core-engine-host';
import type { LiveMount, MountGate } from '@coffer/core-api';

/** As long as a request may take by default: one that is still within a mount then hangs. */
const REQUESTS_MS_MAX = 90_000;

/** Waits until no request is within an instance of a mount, for those that hang not without end. Never rejects. */
export async function drained(
  mount: LiveMount,
  gate: MountGate | undefined,
  { clock, log }: { readonly clock: Clock; readonly log: Log },
): Promise<void> {
  if (!gate || gate.inside === 0) return;
  try {
    await callEngine(mount, clock, { hook: 'a request', limitMs: REQUESTS_MS_MAX }, () => gate.empty());
  } catch (error) {
    const fault = faultOf(mount, 'handler', error);
    log.error(
      'timed out waiting for requests to a mount being changed or disabled; their later writes are discarded',
      fault,
    );
  }
}
