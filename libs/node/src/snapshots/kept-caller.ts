import { leaseRecords } from '@coffer/core-leases';
import { entityKey, tokenRecords } from '@coffer/core-parts';
import type { TokenEntry } from '@coffer/core-api';
import { EMPTY } from '@coffer/core-scheduler';
import type { ComparedView } from '@coffer/sdk';
import type { NodeServices } from '../services.ts';

const { dueKey, encodeLease, idKey, parseLease, tokenLeaseId } = leaseRecords;
const { childKey, encode, parseToken, tokenKey } = tokenRecords;

type Records = AsyncGenerator<[string, Uint8Array]>;

async function* recordsOfToken({ barrier, tokens }: NodeServices, restored: ComparedView, token: TokenEntry): Records {
  const { saltedId, accessor, parent, namespace, path, entityId } = token;
  // A token whose entity does not exist is denied.
  const hasEntity = entityId !== '' && (await restored.getJson(entityKey(entityId))) !== undefined;
  yield [tokenKey(saltedId), encode(hasEntity ? token : { ...token, entityId: '' })];
  yield [tokens.accessorKeyOf(accessor), encode({ accessor, saltedId })];
  if (parent !== '') yield [childKey(parent, saltedId), EMPTY];
  const lease = await barrier.getParsed(idKey(namespace.id, tokenLeaseId(path, saltedId)), parseLease);
  if (!lease) return;
  yield [idKey(namespace.id, lease.id), encodeLease(lease)];
  if (lease.dueMs > 0) yield [dueKey(lease.dueMs, namespace.id, lease.id), EMPTY];
}

/**
 * Returns the plaintext records that keep the token of a restore's caller valid, with the ancestors that it ends with.
 * Every token of the snapshot may have been revoked since, and stays so.
 */
export async function* keptCaller(services: NodeServices, restored: ComparedView, accessor: string): Records {
  const seen = new Set<string>();
  let token = await services.tokens.byAccessor(accessor);
  while (token && !seen.has(token.saltedId)) {
    seen.add(token.saltedId);
    const saved = await restored.getParsed(tokenKey(token.saltedId), parseToken);
    if (saved?.expiresMs !== token.expiresMs) yield* recordsOfToken(services, restored, token);
    token = token.parent === '' ? undefined : await services.tokens.bySaltedId(token.parent);
  }
}
