import type { Barrier } from '@coffer/barrier';
import { writerOf } from '@coffer/core-authorizer';
import type { Clock } from '@coffer/kernel';
import { badRequest } from '@coffer/sdk';
import type { CommitGuard, PendingCommit } from '@coffer/storage';
import { PrefixLimit } from './prefix-limit.ts';

/** Bounds the number of entries too, and with it the work of counting them. */
const ENTRY_BYTES_MIN = 1024;

const entryBytes = (key: string, valueBytes: number | undefined): number =>
  valueBytes === undefined ? 0 : Math.max(ENTRY_BYTES_MIN, Buffer.byteLength(key) + valueBytes);

/** Enforces `max_cubbyhole_size`. A write that does not grow the cubbyhole always passes. */
export function cubbyholeLimit(bytesMax: number, stored: Pick<Barrier, 'keys' | 'sizeOf'>, clock: Clock): CommitGuard {
  const limit = new PrefixLimit({
    bytesMax,
    clock,
    stored,
    sizeOf: async (key) => entryBytes(key, await stored.sizeOf(key)),
    rejection: () =>
      badRequest(
        `this token's cubbyhole would exceed ${String(bytesMax)} bytes (max_cubbyhole_size): delete some entries`,
      ),
  });
  return (tx) => {
    const { mount, token } = writerOf(tx) ?? {};
    if (!token || !mount?.builtIn?.ownedByTokens) return undefined;
    const prefix = `${mount.storagePrefix}${token.saltedId}/`;
    return growthOf(tx, prefix).then((growth) => limit.admit(tx, prefix, growth));
  };
}

async function growthOf(tx: PendingCommit, prefix: string): Promise<number> {
  let growth = 0;
  for (const op of tx.ops()) {
    if (op.kind !== 'put' || !op.key.startsWith(prefix)) continue;
    growth += entryBytes(op.key, op.value.length) - entryBytes(op.key, await tx.storedSize(op.key));
  }
  return growth;
}
