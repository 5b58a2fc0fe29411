import { onceForEach } from '@coffer/kernel';
import type { TokenEntry } from '@coffer/core-api';
import { slotOf } from './change-table.ts';
import type { Basis } from './change-table.ts';
import { heldBytes } from './held-bytes.ts';
import type { Run } from './run.ts';

/** After so long the request goes the whole way again: there the use of its token is noted, in milliseconds. */
const UNSEEN_MS_MAX = 120_000;
/** A token, a secret or headers that take more would push out many others, in bytes. */
export const HELD_BYTES_MAX = 256 * 1024;

/** Once: a token may have thousands of members, and all its requests ask. */
const sizeOf = onceForEach((token: TokenEntry) => ({ bytes: heldBytes([token], HELD_BYTES_MAX) }));

/** As `heldBytes` up to `HELD_BYTES_MAX`. */
export const sizeOfToken = (token: TokenEntry): number => sizeOf(token).bytes;

/**
 * While this holds, the caller of a request would be found and judged in the same way again, at the same mount.
 *
 * @param since `ChangeTable.now`, before anything was read
 * @returns undefined where the request was judged for this one time alone
 */
export function callerBasis(run: Run, since: bigint): Basis | undefined {
  const { request, token, services, route, allowedUntilMs, decision, headers, authorizations } = run;
  if (!token || !services || !decision || !route || allowedUntilMs === undefined) return undefined;
  const isForOne =
    request.wrapTtlSeconds !== undefined ||
    // Which state, and whose: that is asked each time.
    request.requiredState !== undefined ||
    request.toActive === true ||
    request.allowStale ||
    token.numUses !== 0 ||
    token.boundCidrs.length > 0 ||
    token.wrapping === true ||
    // What they rest on is read before the answer is.
    token.limits !== undefined ||
    // Their parent may end before them.
    (token.type === 'batch' && token.parent !== '') ||
    decision.controlGroup !== undefined ||
    headers !== undefined ||
    authorizations !== undefined;
  if (isForOne) return undefined;
  return {
    since,
    slots: [route.mount.entry.accessor, ...services.tokens.keysOf(token)].map(slotOf),
    untilMs: Math.min(allowedUntilMs, token.expiresMs || Number.POSITIVE_INFINITY, run.nowMs + UNSEEN_MS_MAX),
  };
}
