import { foldAddress } from '@coffer/kernel';
import type { JsonObject } from '@coffer/sdk';
import type { ClusterReader } from '../cluster-reader.ts';
import type { StoredNamespace } from '../stored-namespaces.ts';
import type { Change, Find, Finding, Source } from './change.ts';

/** Returns the groups of aliases that are spellings of one address, and belong to several entities. */
async function duplicateAliases(namespace: StoredNamespace, reader: ClusterReader): Promise<readonly JsonObject[][]> {
  // The aliases of AppRole are role IDs, which are secret and stay case-sensitive.
  const methods = namespace.authMethods.filter(({ type }) => type !== 'approle' && type !== 'token');
  if (methods.length === 0) return [];
  const accessors = new Set(methods.map(({ accessor }) => accessor));
  const listed = await reader.listDetails(`${namespace.path}identity/entity-alias/id/`);
  const aliases = listed.map(([, alias]) => alias).filter((alias) => accessors.has(String(alias.mount_accessor)));
  const byAddress = Map.groupBy(
    aliases,
    (alias) => `${String(alias.mount_accessor)} ${foldAddress(String(alias.name))}`,
  );
  return [...byAddress.values()].filter((group) => new Set(group.map((alias) => alias.canonical_id)).size > 1);
}

/** @param isLockedOut whether to find the enabled entities that have a disabled duplicate, or all the others */
function duplicateEntities(isLockedOut: boolean): Find {
  return async function* (namespace, { reader }) {
    for (const aliases of await duplicateAliases(namespace, reader)) {
      const entities: (Finding & { readonly isDisabled: boolean })[] = [];
      for (const alias of aliases) {
        const path = `${namespace.path}identity/entity/id/${String(alias.canonical_id)}`;
        const entity = await reader.read(path);
        entities.push({ path, detail: String(alias.name), isDisabled: entity?.disabled === true });
      }
      const hasDisabled = entities.some(({ isDisabled }) => isDisabled);
      yield* entities.filter(({ isDisabled }) => (hasDisabled && !isDisabled) === isLockedOut);
    }
  };
}

/** Vault records no owners. Coffer reports those that have lost their access as a condition. */
async function* ownerlessSenders(namespace: StoredNamespace, { server, reader }: Source): AsyncIterable<Finding> {
  if (server === 'Vault') return;
  const route = `${reader.top}sys/conditions`;
  const report = await reader.readOptional(route);
  for (const condition of (report?.conditions ?? []) as readonly JsonObject[]) {
    if (condition.code !== 'owner-lost-access') continue;
    const path = String(condition.path);
    if (condition.status === 'unknown') reader.markUnknown(route, `owner-lost-access: ${String(condition.message)}`);
    else if (condition.namespace === namespace.path && !path.endsWith('/associations'))
      yield { path: namespace.path + path };
  }
}

export const IDENTITY_CHANGES: readonly Change[] = [
  {
    code: 'disabled-duplicate',
    needsAction: true,
    change:
      "The entity's logins and tokens are rejected, because a disabled entity has another spelling of its address",
    remedy: 'If the person has left, disable this entity too. Otherwise delete the disabled one',
    find: duplicateEntities(true),
  },
  {
    code: 'duplicate-entities',
    needsAction: false,
    change: 'Entities with spellings of one address count as one person: disabling or removing one covers all',
    remedy: 'Merge them with identity/entity/merge, or delete those that are not needed',
    find: duplicateEntities(false),
  },
  {
    code: 'owner-lost-access',
    needsAction: true,
    change: 'Its owner has lost access. If the owner was disabled or deleted, it is paused and sends nothing',
    remedy: 'Check where it sends. Then write it with take_over=true, or delete it',
    find: ownerlessSenders,
  },
];
