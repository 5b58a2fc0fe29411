import type {
  LiveMount,
  Located,
  MountGrant,
  NamedClient,
  NamespaceGrants,
  PartContext,
  Router,
  TokenWithdrawals,
} from '@coffer/core-api';
import { isRoleAlias, loginDisplayName } from '@coffer/core-authorizer';
import { foldName } from '@coffer/sdk';
import type { LoginGrant } from '@coffer/sdk';
import { aliasesNamed, comparedName } from '../alias-lookup.ts';
import { entitiesById, entityAliases, entityByName, entityOfToken, idsOfEntity } from '../entities.ts';
import { isLabelOf, nameInLabel } from '../entity-label.ts';
import type { ParsedReader } from '../reader.ts';
import type { StoredAlias, StoredEntity } from '../records.ts';

type Deps = Pick<PartContext, 'barrier'> & { readonly router: () => Router; readonly tokens: () => TokenWithdrawals };

interface Match {
  readonly name: string;
  readonly entity?: StoredEntity | undefined;
  readonly named?: MountGrant;
}

const ALIASES_MAX = 100_000;

/** An entity's alias of this name, in any spelling that is the same to the auth method. */
export function aliasOf(entity: StoredEntity, { entry, type }: LiveMount, name: string): StoredAlias | undefined {
  const wanted = comparedName(type, name);
  return entity.aliases.find(
    (each) => each.mountAccessor === entry.accessor && comparedName(type, each.name) === wanted,
  );
}

export async function aliasOwner(
  reader: ParsedReader,
  mount: LiveMount,
  name: string,
): Promise<StoredEntity | undefined> {
  const { entry, type } = mount;
  const [known] = await aliasesNamed(reader, { namespaceId: entry.namespace.id, accessor: entry.accessor, type }, name);
  return known?.entity;
}

function hasName({ router }: Deps, mount: LiveMount, grant: LoginGrant, name: string): boolean {
  if (grant.type !== 'user' && grant.type !== 'role') return false;
  if (name === grant.name || name === grant.path) return true;
  if (foldName(name) !== foldName(grant.name)) return false;
  const path = mount.prefix + grant.path.slice(0, -grant.name.length) + name;
  return router().route(mount.entry.namespace, path)?.relativePath === grant.path;
}

/** An AppRole's alias is named by its role ID, and an LDAP user's often by a DN. Their logins record the usual name. */
async function ownersByMetadata({ barrier }: Deps, { entry, type }: LiveMount, name: string): Promise<StoredEntity[]> {
  const key = type.clientNameKey;
  if (!key || name === '') return [];
  const ids = await entityAliases.someOfMount(barrier, entry.namespace.id, entry.accessor, ALIASES_MAX);
  const isNamed = ({ mountAccessor, metadata }: StoredAlias): boolean =>
    mountAccessor === entry.accessor && foldName(metadata?.[key] ?? '') === foldName(name);
  return (await entitiesById(barrier, ids)).filter(({ aliases }) => aliases.some(isNamed));
}

/** Returns the IDs of the entities that a user has logged in as. */
export async function entitiesOfUser(deps: Deps, mount: LiveMount, user: LoginGrant): Promise<readonly string[]> {
  if (!user.alias) return (await ownersByMetadata(deps, mount, user.name)).flatMap(idsOfEntity);
  const owner = await aliasOwner(deps.barrier, mount, user.alias.name);
  return owner ? idsOfEntity(owner) : [];
}

async function* matchesIn(deps: Deps, mount: LiveMount, name: string, all: NamespaceGrants): AsyncIterable<Match> {
  const { accessor, path } = mount.entry;
  const own = all.grants.filter((each) => each.mount.accessor === accessor && hasName(deps, mount, each.grant, name));
  const recorded = own[0]?.grant.type === 'role' ? [] : await ownersByMetadata(deps, mount, own[0]?.grant.name ?? name);
  for (const named of own) {
    const { grant } = named;
    const entity = grant.alias && (await aliasOwner(deps.barrier, mount, grant.alias.name));
    yield { name: path + (name === grant.path ? name : grant.name), entity: entity ?? recorded[0], named };
  }
  const owner = await aliasOwner(deps.barrier, mount, name);
  const alias = owner && aliasOf(owner, mount, name);
  if (alias && !isRoleAlias({ ...alias, metadata: alias.metadata ?? {} }))
    yield { name: path + alias.name, entity: owner };
  for (const entity of recorded) yield { name: path + name, entity };
  if (own.length > 0 || owner) return;
  // A deleted user has no alias, but may have left other logins and orphan tokens.
  const formerId = await deps.tokens().withdrawals.formerEntityOf(mount, name);
  const former = formerId === undefined ? undefined : await entityOfToken(deps.barrier, formerId);
  if (former) yield { name: path + name, entity: former };
}

async function* matches(deps: Deps, { namespace, path: name }: Located, all: NamespaceGrants): AsyncIterable<Match> {
  const entityName = name.replace(/^entity\//, '');
  const byId = /^[\w.-]+$/.test(entityName) ? await entityOfToken(deps.barrier, entityName) : undefined;
  // An ID is the last resort against ambiguity, so no name competes with it.
  if (byId?.namespaceId === namespace.id) return yield { name: `entity/${byId.name}`, entity: byId };
  const mounts = deps
    .router()
    .all(namespace)
    .filter(({ entry }) => entry.table === 'auth');
  const prefixOf = ({ prefix, entry }: LiveMount): string | undefined =>
    [prefix, entry.path].find((each) => name.startsWith(each));
  const isBare = entityName === name && !mounts.some(prefixOf);
  for (const mount of mounts) {
    const prefix = isBare ? '' : prefixOf(mount);
    if (prefix !== undefined) yield* matchesIn(deps, mount, name.slice(prefix.length), all);
    const displayPrefix = `${loginDisplayName(mount.entry, '')}-`;
    // The creator of a token chooses its display name, so that names no alias.
    if (name.startsWith(displayPrefix) && !mount.partOfCore)
      yield* matchesIn(deps, mount, name.slice(displayPrefix.length), all);
  }
  const entity = (isBare || entityName !== name) && (await entityByName(deps.barrier, namespace.id, entityName));
  if (entity) yield { name: `entity/${entity.name}`, entity };
  const labelled = nameInLabel(name);
  const owner = labelled === undefined ? undefined : await entityByName(deps.barrier, namespace.id, labelled);
  if (owner && isLabelOf(owner, name)) yield { name: `entity/${owner.name}`, entity: owner };
}

/** The entities of one namespace that have a name. It reads no users or roles: aliases record their names. */
export async function entitiesNamed(deps: Deps, place: Located): Promise<readonly StoredEntity[]> {
  const entities: StoredEntity[] = [];
  for await (const { entity } of matches(deps, place, { grants: [], unknown: [] })) if (entity) entities.push(entity);
  return entities;
}

function displayNamesOf({ router }: Deps, grants: readonly MountGrant[], entity: StoredEntity | undefined): string[] {
  const users = grants.filter(({ grant }) => grant.type === 'user');
  const ofAliases = (entity?.aliases ?? []).flatMap(({ mountAccessor, name, metadata }) => {
    const mount = router().byAccessor(mountAccessor);
    // The creator of a token chooses its display name.
    if (!mount || mount.partOfCore) return [];
    return loginDisplayName(mount.entry, metadata?.[mount.type.clientNameKey ?? ''] ?? name);
  });
  return [...users.map(({ mount, grant }) => loginDisplayName(mount, grant.name)), ...ofAliases].map(foldName);
}

/** The clients of one namespace that have a name, each under a longer name that no other one has. */
export async function clientsNamed(
  deps: Deps,
  place: Located,
  all: NamespaceGrants,
): Promise<Map<string, NamedClient>> {
  const found = new Map<string, NamedClient>();
  for await (const { name, entity, named } of matches(deps, place, all)) {
    const exactName = entity?.id ?? (named ? `auth/${named.mount.path}${named.grant.path}` : name);
    if (found.has(exactName)) continue;
    const others = all.grants.filter(({ mount, grant }) => {
      const live = deps.router().byAccessor(mount.accessor);
      return grant !== named?.grant && entity && live && grant.alias && aliasOf(entity, live, grant.alias.name);
    });
    const grants = named ? [named, ...others] : others;
    const logins = { grants, displayNames: displayNamesOf(deps, grants, entity), unknown: all.unknown };
    found.set(exactName, { name, namespace: place.namespace, entityId: entity?.id, ...logins });
  }
  return found;
}
