import { writerOf } from '@coffer/core-api';
import type { PrefixLimit } from '@coffer/core-api';
import { badRequest } from '@coffer/sdk';
import type { CommitGuard, PendingCommit } from '@coffer/storage';

/** Bounds the number of entries too, and with it the work of counting them. */
const ENTRY_BYTES_MIN = 1024;

const entryBytes = (key: string, valueBytes: number | undefined): number =>
  valueBytes === undefined ? 0 : Math.max(ENTRY_BYTES_MIN, Buffer.byteLength(key) + valueBytes);

/** Enforces `max_cubbyhole_size`. A write that does not grow the cubbyhole always passes. */
export const cubbyholeLimit =
  (limit: PrefixLimit): CommitGuard =>
  (tx) => {
    const { mount, token } = writerOf(tx) ?? {};
    if (!token || !mount?.builtIn?.ownedByTokens) return undefined;
    return check(tx, limit, `${mount.storagePrefix}${token.saltedId}/`);
  };

async function check(tx: PendingCommit, limit: PrefixLimit, prefix: string): Promise<undefined> {
  const written = new Map<string, number>();
  let growth = 0;
  for (const op of tx.ops()) {
    if (op.kind !== 'put' || !op.key.startsWith(prefix)) continue;
    written.set(op.key, op.value.length);
    growth += entryBytes(op.key, op.value.length) - entryBytes(op.key, await tx.storedSize(op.key));
  }
  const sizeOf = async (key: string): Promise<number> =>
    entryBytes(key, written.get(key) ?? (await tx.storedSize(key)));
  if (await limit.allows(tx, prefix, growth, sizeOf)) return;
  throw badRequest(
    `this token's cubbyhole would exceed ${String(limit.bytesMax)} bytes (max_cubbyhole_size): delete some entries`,
  );
}
