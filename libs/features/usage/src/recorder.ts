/* Turns requests into the uses that the tallies count. */
import { hash } from 'node:crypto';
import type {
  Grant,
  IndirectAccess,
  LiveMount,
  MountEntry,
  Principal,
  Route,
  TokenEntry,
  UsageRecorder,
  UsedRequest,
} from '@coffer/core-api';
import { namespaceIdOf } from '@coffer/core-records';
import { clientName, onceForEach } from '@coffer/kernel';
import type { MaybePromise } from '@coffer/kernel';
import { foldName, grantOfLogin } from '@coffer/sdk';
import type { LoginAuth, NamespaceRef, Operation, Response } from '@coffer/sdk';
import type { UsageClient } from './usage-reports.ts';
import type { UsageDeps } from './deps.ts';
import type { NodeSession } from './node-session.ts';
import type { RequestKey } from './pending-uses.ts';
import { contextOf } from './row.ts';
import type { Particulars } from './row.ts';
import { subjectOf } from './tally-row.ts';
import type { RoleFacts, Use } from './tally-row.ts';

const WRITES: ReadonlySet<Operation> = new Set(['create', 'update', 'patch']);
const PLAIN_NAME = /^[\w.-]{1,64}$/;
const PARAMETERS_MAX = 64;
const NO_NAMES: readonly string[] = [];
const NO_POLICIES: Grant['grantingPolicies'] = [];
const NO_PARTICULARS: Particulars = { path: '', address: '', version: '' };
const LAST_PARAMETER = /:(\w+)[+*?]?$/;

/** The subject of the roles that tokens come from, whose IDs do not name their mount. */
export const TOKEN_SOURCES = 'sources';

/** Tells apart the tokens that have no entity. */
export const tokenDigestOf = ({ entityId, saltedId, accessor, createdMs }: TokenEntry): string | undefined =>
  entityId === '' ? hash('sha256', [saltedId, accessor, createdMs].join()).slice(0, 16) : undefined;

/** All that the uses take from a token, as texts that equal tokens share. */
const keysOf = onceForEach((token: TokenEntry) => {
  const { namespace, displayName, entityId, actorId, policies, sources, limits } = token;
  const client = [namespace.id, displayName, clientName(token), entityId, actorId];
  return {
    holder: JSON.stringify([client, policies, sources, limits]),
    reader: JSON.stringify([client, tokenDigestOf(token)]),
  };
});

const namesKeyOf = onceForEach((names: readonly string[]) => ({ text: JSON.stringify(names) }));
const grantingKeyOf = onceForEach((granting: Grant['grantingPolicies']) => ({
  text: JSON.stringify(granting.map(({ namespaceId, name }) => [namespaceId, name])),
}));

/** A mount that moves becomes another object. */
const mountKeyOf = onceForEach(({ entry, prefix }: LiveMount) => ({
  text: JSON.stringify([entry.accessor, entry.namespace.path, prefix]),
}));

function clientOf(token: TokenEntry, { request }: UsedRequest): UsageClient {
  const { displayName, entityId, actorId } = token;
  const address = request.connection.remoteAddress;
  return { clientName: clientName(token, request.namespace), displayName, entityId, actorId, address };
}

/** Undefined if one of them may be a part of a body that was misread, and so may be a secret. */
function parametersOf({ request, route }: UsedRequest): readonly string[] | undefined {
  const names = Object.keys(request.data);
  if (names.length === 0) return NO_NAMES;
  const { fields = {}, arbitraryFields = false } = route?.path ?? {};
  const isName = (name: string): boolean => Object.hasOwn(fields, name) || (arbitraryFields && PLAIN_NAME.test(name));
  return names.length <= PARAMETERS_MAX && names.every(isName) ? names.sort() : undefined;
}

/** A route that is open to all has no decision, though its handler may obey the caller's rules. */
const grantingOf = ({ decision }: UsedRequest): Grant['grantingPolicies'] =>
  decision && 'grantingPolicies' in decision ? decision.grantingPolicies : NO_POLICIES;

/** One for each namespace whose policies decided. */
function grantUses(used: UsedRequest, { token, entity }: Principal, access?: IndirectAccess): Use[] {
  const { request, route } = used;
  const { path } = access ?? request;
  const { operation } = access ?? used;
  if (token.policies.includes('root') || operation === 'help') return [];
  const namespace = access?.namespace ?? request.namespace;
  const reached = (access ?? route)?.mount;
  const mount = reached?.builtIn ? undefined : reached;
  const common = {
    namespace: { id: namespace.id, path: namespace.path },
    path,
    operation,
    mountAccessor: mount?.entry.accessor,
    mountPoint: mount && mount.entry.namespace.path + mount.prefix,
    parameters: access ? undefined : parametersOf(used),
    wrapTtlSeconds: request.wrapTtlSeconds,
  };
  const client = clientOf(token, used);
  const useOf = (
    namespaceId: string,
    names: readonly string[],
    granting: string[],
    entityId: string,
  ): Use<'grants'> => {
    const policies = [...new Set(names)].sort();
    const facts = { ...common, client: { ...client, entityId, policies }, granting };
    return { tally: 'grants', namespaceId, subject: subjectOf(...policies), facts };
  };
  const byNamespace = Map.groupBy(grantingOf(used), ({ namespaceId }) => namespaceId);
  if (byNamespace.size === 0) byNamespace.set(token.namespace.id, []);
  const uses = [...byNamespace].map(([namespaceId, sources]) => {
    const granting = sources.map(({ name }) => name).sort();
    // A member of a group in another namespace holds policies of its own namespace.
    const held = namespaceId === token.namespace.id ? [...token.policies, ...entity.policies] : [];
    // The parts of a copy have no decision of their own.
    return useOf(namespaceId, [...held, ...granting], access ? [] : granting, token.entityId);
  });
  // The policies that limit an agent must grant its requests, too.
  for (const limit of token.limits ?? [])
    if (limit.text === undefined) uses.push(useOf(token.namespace.id, limit.policies, [], limit.entityId));
  return uses;
}

const sourceUse = (id: string): Use<'roles'> => ({
  tally: 'roles',
  namespaceId: namespaceIdOf(id),
  subject: TOKEN_SOURCES,
  facts: { event: 'source', name: id },
});

const roleUse = ({ namespace, accessor }: MountEntry, facts: RoleFacts): Use<'roles'> => ({
  tally: 'roles',
  namespaceId: namespace.id,
  subject: accessor,
  facts,
});

/** What a successful request does to a role of its mount, if anything. */
function roleFactsOf({ mount, path, captures }: Route, operation: Operation): RoleFacts | undefined {
  const { roles = [], loginGrants } = mount.type;
  if (!path || path.login || (roles.length === 0 && !loginGrants)) return undefined;
  const kind = roles.find(({ usedBy }) => usedBy.test(path.pattern));
  if (kind) {
    const name = captures.role ?? captures.role_name ?? captures.name;
    return name ? { event: 'used', name: kind.folder + foldName(name) } : { event: 'unnamed', name: '' };
  }
  // No role stores when it was created. Any write to an object of its name may have done that.
  const written = WRITES.has(operation) ? captures[LAST_PARAMETER.exec(path.pattern)?.[1] ?? ''] : undefined;
  return written ? { event: 'written', name: foldName(written) } : undefined;
}

/** A deleted version is a 404 with its metadata. */
const hasData = (response: Response | undefined): boolean =>
  response !== undefined && response.data !== undefined && (response.status ?? 200) < 400;

/** Without versions, a member of that name is the user's data. */
function versionOf({ type }: LiveMount, response: Response | undefined): number | undefined {
  if (!type.secrets?.rotatable) return undefined;
  const { metadata, version } = (response?.data ?? {}) as {
    metadata?: { version?: unknown } | null;
    version?: unknown;
  };
  const found = metadata?.version ?? version;
  return typeof found === 'number' ? found : undefined;
}

/** See `UsageRecorder`. */
export class Recorder implements UsageRecorder {
  readonly #deps: Pick<UsageDeps, 'clock' | 'sites' | 'tokens'>;
  readonly #session: NodeSession;

  constructor(deps: Pick<UsageDeps, 'clock' | 'sites' | 'tokens'>, session: NodeSession) {
    this.#deps = deps;
    this.#session = session;
  }

  authorized(used: UsedRequest): MaybePromise<void> {
    const { request, operation, principal, route } = used;
    if (!principal) return undefined;
    const { token, entity } = principal;
    const { namespace, path, connection, wrapTtlSeconds } = request;
    const { holder } = keysOf(token);
    const ofEntity = entity.policies.length === 0 ? '' : namesKeyOf(entity.policies).text;
    const granting = grantingKeyOf(grantingOf(used)).text;
    const names = parametersOf(used);
    const parameters = names === NO_NAMES ? '' : names?.join();
    const mount = route && mountKeyOf(route.mount).text;
    this.#count(
      [holder, operation, namespace.id, namespace.path, mount, ofEntity, granting, parameters, wrapTtlSeconds],
      { path, address: connection.remoteAddress, version: '' },
      () => grantUses(used, principal),
    );
    // Deleting a role ends its tokens, so it is in use as long as they are.
    const { sources } = token;
    if (sources) this.#count([holder, TOKEN_SOURCES], NO_PARTICULARS, () => sources.map(({ id }) => sourceUse(id)));
    // A DR secondary stores its counts only once it is promoted, so its own requests have nothing to wait for.
    if (used.onSecondary && this.#deps.sites.isPassive?.()) return undefined;
    return this.#session.admit();
  }

  served(used: UsedRequest, response: Response | undefined, hasWritten: boolean): MaybePromise<void> {
    const { route, operation, fields } = used;
    if (!route) return undefined;
    const { mount, relativePath, path } = route;
    if (mount.type.secrets) {
      if (operation !== 'read' || hasData(response))
        this.#countSecret(used, mount, relativePath, operation, versionOf(mount, response));
      // An import writes a secret under another path.
      if (WRITES.has(operation))
        for (const [ordinary, other] of path?.actsAs?.(fields ?? {}, operation) ?? [])
          if (WRITES.has(ordinary)) this.#countSecret(used, mount, other, ordinary, undefined);
      return this.#session.admit(hasWritten);
    }
    const facts = roleFactsOf(route, operation);
    if (facts) this.#countOnce(roleUse(mount.entry, facts));
    return facts || path?.login ? this.#session.admit(hasWritten) : undefined;
  }

  accessed(used: UsedRequest, accesses: readonly IndirectAccess[]): void {
    const { principal } = used;
    for (const access of accesses) {
      const { mount, path, operation } = access;
      if (mount.type.secrets) this.#countSecret(used, mount, path.slice(mount.prefix.length), operation, undefined);
      const particulars = { path, address: used.request.connection.remoteAddress, version: '' };
      if (principal) for (const use of grantUses(used, principal, access)) this.#countOnce(use, particulars);
    }
  }

  loggedIn(mount: LiveMount, { internal, metadata }: LoginAuth): void {
    const grant = grantOfLogin({ internal, metadata });
    const id = grant && this.#deps.tokens.withdrawals.sourceIdOf(mount, grant);
    this.#countOnce(id === undefined ? roleUse(mount.entry, { event: 'unnamed', name: '' }) : sourceUse(id));
  }

  moving(entry: MountEntry, to: NamespaceRef): void {
    // Tallies stay in their namespace, and the ID of an auth role depends on its mount's path.
    if (entry.namespace.id !== to.id || entry.table === 'auth')
      this.#countOnce(roleUse({ ...entry, namespace: to }, { event: 'moved', name: '' }));
  }

  /** @param path below the mount */
  #countSecret(used: UsedRequest, mount: LiveMount, path: string, operation: Operation, version?: number): void {
    if (operation === 'help' || (operation !== 'read' && !WRITES.has(operation))) return;
    // Other paths have the metadata and settings.
    if (!path.startsWith(mount.type.secrets?.readPaths('')[0] ?? '')) return;
    const { accessor, namespace } = mount.entry;
    const token = operation === 'read' ? used.principal?.token : undefined;
    const address = used.request.connection.remoteAddress;
    // A row for each version would grow with every write. Only a write without a version must be told apart.
    const isVersioned = operation !== 'read' && version !== undefined;
    const caller = token ? keysOf(token).reader : accessor;
    const key: RequestKey = [
      caller,
      operation,
      namespace.id,
      accessor,
      used.request.namespace.path,
      Number(isVersioned),
    ];
    this.#count(key, { path, address, version: version?.toString() ?? '' }, () => {
      const namespaceId = namespace.id;
      const facts = { path, operation, ...(isVersioned && { isVersioned }) };
      const secret: Use<'secrets'> = { tally: 'secrets', namespaceId, subject: accessor, facts };
      if (!token) return [secret];
      const client = { ...clientOf(token, used), tokenDigest: tokenDigestOf(token) };
      const subject = subjectOf(accessor, path);
      return [secret, { tally: 'readers', namespaceId, subject, facts: { path, client, version } }];
    });
  }

  #countOnce(use: Use, particulars = NO_PARTICULARS): void {
    this.#count([contextOf(use), use.tally, use.namespaceId], particulars, () => [use]);
  }

  #count(key: RequestKey, particulars: Particulars, describe: () => readonly Use[]): void {
    this.#session.pending.count(key, particulars, this.#deps.clock.nowMs(), describe);
  }
}
