/* The token of a restore's caller stays valid, since every token of the snapshot may have been revoked since. */
import type { LiveMount, MountEntry, TokenEntry } from '@coffer/core-api';
import { mountOfRecord } from '@coffer/core-mounts';
import { entityOfToken, membershipOf } from '@coffer/core-parts';
import type { PartServices } from '@coffer/core-parts';
import { prefixOf } from '@coffer/core-router';
import type { LostObject } from '@coffer/sdk';
import type { Difference } from '../comparison/differences.ts';
import { inTurns } from '../comparison/in-turns.ts';
import { addToken, newerTokens } from './newer-tokens.ts';
import type { RestoredStates } from './restored-states.ts';

const WAY_OUT = 'Log in again, or run "operator generate-root".';
const DISABLED =
  'Your entity is disabled in the snapshot. Have another operator enable it, or run "operator generate-root".';
const LEFT_GROUP =
  'You have left a group since the snapshot, and stay out of it. If you lack its rights, have another operator add ' +
  'you again, or run "operator generate-root".';

interface Comparison {
  readonly services: PartServices;
  readonly states: RestoredStates;
  readonly describe: (key: string, difference: Difference) => Promise<readonly LostObject[]>;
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

/** Counts the groups that the caller is in, directly or not, in the surviving state as it is so far. */
export async function groupCountOfCaller({ services, states }: Comparison, accessor: string): Promise<number> {
  const { surviving } = states.views('');
  const caller = await services.tokens.byAccessor(accessor);
  const entity = caller?.entityId ? await entityOfToken(surviving, caller.entityId) : undefined;
  if (!entity) return 0;
  const { direct, inherited } = await membershipOf(surviving, entity);
  return direct.length + inherited.length;
}

/**
 * Keeps the caller's token valid, with the ancestors that it ends with.
 *
 * @param savedGroupCount what `groupCountOfCaller` returned before the keepers ran
 * @returns a warning if the token cannot be kept, or may lack rights that the snapshot gives it
 */
export async function keepCaller(
  comparison: Comparison,
  accessor: string,
  savedGroupCount = 0,
): Promise<string | undefined> {
  const { services, states } = comparison;
  const caller = await services.tokens.byAccessor(accessor);
  if (!caller) return undefined;
  const entity = caller.entityId ? await entityOfToken(states.views('').surviving, caller.entityId) : undefined;
  if (entity?.disabled) return DISABLED;
  const tokens = await newerTokens(states, caller.saltedId);
  for (const token of tokens) {
    const missing = await missingOwner(comparison, token);
    if (missing) return `Your token has ended, because the snapshot lacks its ${missing}. ${WAY_OUT}`;
  }
  for (const token of tokens) await addToken(services, states, token);
  const groupCount = await groupCountOfCaller(comparison, accessor);
  return groupCount < savedGroupCount ? LEFT_GROUP : undefined;
}
