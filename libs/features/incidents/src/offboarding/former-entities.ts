/* A token keeps its entity when the alias of its login is moved or deleted. That entity may now be somebody else's. */
import type { KnownParts } from '@coffer/core-api';
import { loginDisplayName, loginTokenType } from '@coffer/core-authorizer';
import { foldName } from '@coffer/sdk';
import { descendantsOf } from '../stored-tokens.ts';
import type { StoredToken, StoredTokensDeps } from '../stored-tokens.ts';
import type { Person } from './person.ts';

type Deps = StoredTokensDeps & Pick<KnownParts, 'identity' | 'router'>;

/** `similar`: only the end of the display name matches, as after a move of the auth method. */
export type NameMatch = 'same' | 'similar';

function matchOf({ displayNames }: Person, { displayName, isValid }: StoredToken): NameMatch | undefined {
  const name = foldName(displayName);
  if (displayNames.includes(name)) return 'same';
  // A move revokes the logins, and leaves their orphans.
  return !isValid && displayNames.some((own) => name.endsWith(own.slice(own.lastIndexOf('-')))) ? 'similar' : undefined;
}

/** Whether a token of another entity came from one of the person's logins, and still gives access. */
export async function formerLogin(deps: Deps, person: Person, token: StoredToken): Promise<NameMatch | undefined> {
  const { entityId, namespace, displayName } = token;
  const match = entityId && namespace.id === person.namespace.id ? matchOf(person, token) : undefined;
  if (!match) return undefined;
  for (const { mountAccessor, name } of (await deps.identity.entity(entityId))?.aliases ?? []) {
    const mount = deps.router.byAccessor(mountAccessor);
    if (mount && loginDisplayName(mount.entry, name) === displayName) return undefined;
  }
  if (token.isValid) return match;
  for await (const created of descendantsOf(deps, token.saltedId, namespace))
    if (created.isValid && ['', entityId].includes(created.entityId)) return match;
  return undefined;
}

export const formerEntityText = (id: string, match: NameMatch): string =>
  `a login with ${match === 'same' ? 'this' : 'a similar'} name has left valid tokens under the entity ${id}. ` +
  `Check that it is the same person, and remove it too: coffer access remove ${id}`;

/** Batch tokens of logins are not stored, so they lead to no former entity. */
export async function batchLoginNotes({ clients }: Pick<KnownParts, 'clients'>, person: Person): Promise<string[]> {
  const accessors = person.entities.flatMap(({ aliases }) => aliases.map(({ mountAccessor }) => mountAccessor));
  const { grants } = await clients.grants(person.namespace);
  const shared = grants.filter(({ mount, grant }) => !grant.alias && accessors.includes(mount.accessor));
  const issuesBatch = [...person.grants, ...shared].some(
    ({ mount, grant }) => loginTokenType(grant.parameters.type, mount.tuning.tokenType) === 'batch',
  );
  return issuesBatch ? ['if one of their aliases was moved or deleted, its earlier batch tokens stay valid'] : [];
}
