/* The token of a restore's caller stays valid, since every token of the snapshot may have been revoked since. */
import type { LiveMount, MountEntry, TokenEntry } from '@coffer/core-api';
import { leaseRecords, readLease } from '@coffer/core-leases';
import { mountOfRecord } from '@coffer/core-mounts';
import { entityOfToken, tokenRecords } from '@coffer/core-parts';
import type { PartServices } from '@coffer/core-parts';
import { prefixOf } from '@coffer/core-router';
import { EMPTY } from '@coffer/core-scheduler';
import type { LostObject } from '@coffer/sdk';
import type { ComparedStates } from '../comparison/compared-states.ts';
import type { Difference } from '../comparison/differences.ts';
import { inTurns } from '../comparison/in-turns.ts';
import { readToken } from '../comparison/stored-tokens.ts';
import { leaseKeyOf } from './renewals.ts';

const { dueKey, encodeLease, idKey } = leaseRecords;
const { childKey, encode, parseToken, tokenKey } = tokenRecords;

const WAY_OUT = 'Log in again, or run "operator generate-root".';
const DISABLED =
  'Your entity is disabled in the snapshot. Have another operator enable it, or run "operator generate-root".';

interface Comparison {
  readonly services: PartServices;
  readonly states: ComparedStates;
  readonly describe: (key: string, difference: Difference) => Promise<readonly LostObject[]>;
}

type Records = AsyncGenerator<[string, Uint8Array]>;

async function* recordsOfToken({ services, states }: Comparison, token: TokenEntry): Records {
  const { saltedId, accessor, parent, namespace } = token;
  yield [tokenKey(saltedId), encode(token)];
  yield [services.tokens.accessorKeyOf(accessor), encode({ accessor, saltedId })];
  if (parent !== '') yield [childKey(parent, saltedId), EMPTY];
  const lease = await readLease(states.views('').replaced, leaseKeyOf(token), readToken);
  if (!lease) return;
  yield [idKey(namespace.id, lease.id), encodeLease(lease)];
  if (lease.dueMs > 0) yield [dueKey(lease.dueMs, namespace.id, lease.id), EMPTY];
}

/** Returns the caller's token and its ancestors, as far as the snapshot lacks them. */
async function newerTokens({ services, states }: Comparison, accessor: string): Promise<readonly TokenEntry[]> {
  const found = new Map<string, TokenEntry>();
  let token = await services.tokens.byAccessor(accessor);
  while (token && !found.has(token.saltedId)) {
    const saved = await states.views('').surviving.getParsed(tokenKey(token.saltedId), parseToken);
    if (saved?.accessor === token.accessor) break;
    found.set(token.saltedId, token);
    token = token.parent === '' ? undefined : await services.tokens.bySaltedId(token.parent);
  }
  return [...found.values()];
}

/** Returns the auth method, user or role that has issued a token, if the snapshot lacks it. */
async function missingIssuer(comparison: Comparison, token: TokenEntry, mount: LiveMount): Promise<string | undefined> {
  const { services, states, describe } = comparison;
  for await (const [key, difference] of inTurns(states.differences)) {
    if (difference.isInReplaced && mountOfRecord(key)?.uuid === mount.entry.uuid) {
      const saved = await states.views('').surviving.getJson<MountEntry>(key);
      if (!saved || prefixOf(saved) !== mount.prefix) return 'auth method';
    }
    if (difference.surviving || !key.startsWith(mount.storagePrefix)) continue;
    for (const { type, name } of await describe(key, difference)) {
      const isGrant = type === 'user' || type === 'role';
      if (isGrant && services.tokens.withdrawals.comesFrom(token, mount, { type, name })) return type;
    }
  }
  return undefined;
}

/** Without its entity, a token would escape that entity's policies. Without its issuer, no deletion would end it. */
async function missingOwner(comparison: Comparison, token: TokenEntry): Promise<string | undefined> {
  const { services, states } = comparison;
  if (token.entityId !== '' && !(await entityOfToken(states.views('').surviving, token.entityId))) return 'entity';
  const mount = services.router.mount(token.namespace, token.path);
  return mount && missingIssuer(comparison, token, mount);
}

/**
 * Adds the plaintext records that keep the caller's token valid, with the ancestors that it ends with.
 *
 * @returns a warning if the token cannot be kept
 */
export async function keepCaller(
  comparison: Comparison,
  accessor: string,
  records: Map<string, Uint8Array>,
): Promise<string | undefined> {
  const caller = await comparison.services.tokens.byAccessor(accessor);
  const saved = comparison.states.views('').surviving;
  const entity = caller?.entityId ? await entityOfToken(saved, caller.entityId) : undefined;
  if (entity?.disabled) return DISABLED;
  const tokens = await newerTokens(comparison, accessor);
  for (const token of tokens) {
    const missing = await missingOwner(comparison, token);
    if (missing) return `Your token has ended, because the snapshot lacks its ${missing}. ${WAY_OUT}`;
  }
  for (const token of tokens)
    for await (const [key, value] of recordsOfToken(comparison, token)) records.set(key, value);
  return undefined;
}
