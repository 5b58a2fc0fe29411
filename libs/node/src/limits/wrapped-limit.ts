import { writerOf } from '@coffer/core-authorizer';
import { WRAPPED_BY_OWNER, isRecordOf } from '@coffer/core-records';
import type { Clock } from '@coffer/kernel';
import { badRequest } from '@coffer/sdk';
import type { CommitGuard, Reader } from '@coffer/storage';
import { PrefixLimit } from './prefix-limit.ts';

const sizeOf = (key: string): number => Number(key.slice(key.lastIndexOf('/') + 1));

/** Enforces `max_wrapped_size`. A rewrap adds nothing, so it always passes. */
export function wrappedLimit(bytesMax: number, stored: Pick<Reader, 'keys'>, clock: Clock): CommitGuard {
  const rejection = (): Error =>
    badRequest(
      `the responses that this token has wrapped would exceed ${String(bytesMax)} bytes (max_wrapped_size): ` +
        'unwrap or revoke some, or let them expire',
    );
  const limit = new PrefixLimit({ bytesMax, clock, stored, sizeOf, rejection });
  return (tx) => {
    const writer = writerOf(tx);
    if (!writer?.token) return undefined;
    const ops = tx.ops();
    const added = ops.find(({ kind, key }) => kind === 'put' && isRecordOf(key, WRAPPED_BY_OWNER))?.key;
    if (added === undefined) return undefined;
    const prefix = `${added.slice(0, added.indexOf(WRAPPED_BY_OWNER))}${WRAPPED_BY_OWNER}${writer.token.saltedId}/`;
    let growth = 0;
    for (const { kind, key } of ops) if (key.startsWith(prefix)) growth += kind === 'put' ? sizeOf(key) : -sizeOf(key);
    // A request that has taken effect must not lose its response.
    return limit.admit(tx, prefix, growth, writer.isFollowUp);
  };
}
