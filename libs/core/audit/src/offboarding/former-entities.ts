/* A token keeps its entity when the alias of its login is moved or deleted. That entity may now be somebody else's. */
import type { KnownParts } from '@coffer/core-api';
import { loginTokenType } from '@coffer/core-authorizer';
import { foldName } from '@coffer/sdk';
import { descendantsOf } from '../incident/stored-tokens.ts';
import type { StoredToken, StoredTokensDeps } from '../incident/stored-tokens.ts';
import type { Person } from './person.ts';

/** Whether a token of another entity came from one of the person's logins, and still gives access. */
export async function isFormerLogin(deps: StoredTokensDeps, person: Person, token: StoredToken): Promise<boolean> {
  const { entityId, namespace, displayName } = token;
  if (!entityId || namespace.id !== person.namespace.id || !person.displayNames.includes(foldName(displayName)))
    return false;
  if (token.isValid) return true;
  for await (const created of descendantsOf(deps, token.saltedId, namespace))
    if (created.isValid && ['', entityId].includes(created.entityId)) return true;
  return false;
}

export const formerEntityText = (id: string): string =>
  `a login of this name has left valid tokens under the entity ${id}, which does not have its alias. ` +
  `Check that it is the same person, and remove it too: coffer access remove ${id}`;

/** Batch tokens of logins are not stored, so they lead to no former entity. */
export async function batchLoginNotes({ clients }: Pick<KnownParts, 'clients'>, person: Person): Promise<string[]> {
  const accessors = person.entity?.aliases.map(({ mountAccessor }) => mountAccessor) ?? [];
  const { grants } = await clients.grants(person.namespace);
  const shared = grants.filter(({ mount, grant }) => !grant.alias && accessors.includes(mount.accessor));
  const issuesBatch = [...person.grants, ...shared].some(
    ({ mount, grant }) => loginTokenType(grant.parameters.type, mount.tuning.tokenType) === 'batch',
  );
  return issuesBatch ? ['if one of their aliases was moved or deleted, its earlier batch tokens stay valid'] : [];
}
