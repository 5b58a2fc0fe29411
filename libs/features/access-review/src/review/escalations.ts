import type { Router } from '@coffer/core-api';
import type { PathRule } from '@coffer/core-policies/analysis';
import { matchesSegments, rankOf } from '@coffer/core-policies/analysis';
import { forEachSharing, loopShare } from '@coffer/kernel';
import { foldName } from '@coffer/sdk';
import type { NamespaceRef } from '@coffer/sdk';
import type { ClientAccess, Granted } from './client-access.ts';
import type { Client } from './client.ts';
import { escalationRoutes } from './escalation-routes.ts';
import type { EscalationRoute } from './escalation-routes.ts';
import { targetAt } from './targets.ts';
import type { Target } from './targets.ts';

export interface Escalation {
  readonly target: Target;
  readonly granted: readonly Granted[];
  readonly how: string;
}

/** A route that a rule may cover, and the name of its object. That ends with `*` if the rule leaves it open. */
type Candidate = readonly [route: EscalationRoute, name: string];

const WRITES = ['create', 'update', 'patch'] as const;
/** Deleting a policy lifts its restrictions. */
const POLICY_WRITES = [...WRITES, 'delete'] as const;
const PARTIAL =
  'Only common ways to grant oneself access are listed. Credentials that a client can read are not followed.';
const NEW_NAME = '~any~';
/** Objects that are tried for one rule of one client. */
const OBJECTS_MAX = 200;
const INDEXED_AT_ONCE = 64;

function candidateAt(route: EscalationRoute, pattern: string): readonly Candidate[] {
  const { path, isPrefix } = rankOf(pattern);
  const parts = path.split('/');
  const before = route.namespace.path + route.before;
  const rest = parts.slice(before.split('/').length - 1);
  const written = route.after === undefined ? '' : route.after === '' ? rest.join('/') : (rest[0] ?? '');
  if (!matchesSegments({ parts, isPrefix }, (before + written + (route.after ?? '')).split('/'))) return [];
  const isOpen = route.after !== undefined && isPrefix && (route.after === '' || rest.length <= 1);
  return [[route, (isOpen ? `${written}*` : written).replace(/(^|\/)\+(\/.*|\*)?$/s, '$1*')]];
}

/** Whether the parameter rules of a write leave a field that sets policies. */
const setsPolicies = ({ declared }: EscalationRoute, { traced: { rules = [] } }: Granted): boolean =>
  Object.keys(declared.fields).some(
    (field) =>
      /^((token_|allowed_)?policies(_glob)?|groups|value)$/.test(field) &&
      rules.every(({ allowedParameters: allowed, deniedParameters: denied }) => {
        const isAllowed = !allowed?.size || allowed.has(field) || allowed.has('*');
        return isAllowed && !denied?.has('*') && denied?.get(field)?.length !== 0;
      }),
  );

/** Finds the writes by which a client could widen its access. Its rules say which ones are worth deciding. */
export class Escalations {
  readonly #router: Router;
  readonly #routes: readonly EscalationRoute[];
  readonly #mounts: readonly string[];
  readonly #unknown: Set<string>;
  readonly #candidates = new Map<string, readonly Candidate[]>();
  /** The names of the objects that have the access, by their folder. */
  readonly #objects = new Map<string, Set<string>>();
  /** The clients whose objects are not in `#objects` yet. Most reports never look at those. */
  readonly #unindexed: Client[] = [];

  constructor(router: Router, namespaces: readonly NamespaceRef[], unknown: Set<string>) {
    this.#router = router;
    this.#routes = namespaces.flatMap((namespace) => escalationRoutes(router, namespace));
    this.#mounts = namespaces.flatMap(({ path }) => ['sys/', 'identity/', 'auth/'].map((mount) => path + mount));
    this.#unknown = unknown.add(PARTIAL);
  }

  /** Notes a client whose access is worth taking over. */
  add(client: Client): void {
    this.#unindexed.push(client);
  }

  async #objectsIn(folder: string): Promise<Set<string>> {
    await forEachSharing(this.#unindexed.splice(0), (client) => this.#index(client), INDEXED_AT_ONCE);
    return this.#objects.get(folder) ?? new Set();
  }

  #index({ token, objects }: Client): void {
    for (const path of objects)
      for (let end = path.indexOf('/') + 1; end > 0; end = path.indexOf('/', end) + 1) {
        const folder = token.namespace.path + path.slice(0, end);
        this.#objects.set(folder, (this.#objects.get(folder) ?? new Set<string>()).add(path.slice(end)));
      }
  }

  /** @param pattern the rule's path, with its namespace */
  candidates({ capabilities }: PathRule, pattern: string): readonly Candidate[] {
    if (!POLICY_WRITES.some((one) => capabilities.has(one))) return [];
    const start = pattern.replace(/[+*].*/s, '');
    if (!this.#mounts.some((mount) => mount.startsWith(start) || start.startsWith(mount))) return [];
    const found = this.#candidates.get(pattern) ?? this.#routes.flatMap((route) => candidateAt(route, pattern));
    this.#candidates.set(pattern, found);
    return found;
  }

  /** One example of each way. @param entityNames the ID and the name of the client's entity */
  async of(access: ClientAccess, entityNames: readonly string[]): Promise<readonly Escalation[]> {
    const found = new Map<string, Escalation>();
    for (const { rules, namespacePath } of access.policies)
      for (const [route, name] of rules.flatMap((rule) => this.candidates(rule, namespacePath + rule.path))) {
        const one = found.has(route.how) ? undefined : await this.#try(access, [route, name], entityNames);
        if (one) found.set(route.how, one);
      }
    return [...found.values()];
  }

  async #namesFor(
    { policies, client }: ClientAccess,
    route: EscalationRoute,
    entityNames: readonly string[],
  ): Promise<Set<string>> {
    const { scope, namespace, before } = route;
    if (scope === 'policy') {
      // A policy that does not exist yet counts too.
      const own = namespace.id === client.token.namespace.id ? client.token.policies : [];
      return new Set([...policies.filter((one) => one.namespaceId === namespace.id).map(({ name }) => name), ...own]);
    }
    const ownEntity = before.endsWith('/id/') ? entityNames.slice(0, 1) : entityNames.slice(1);
    if (scope === 'entity') return new Set(namespace.id === client.token.namespace.id ? ownEntity : []);
    const folder = before.replace('auth/token/create/', 'auth/token/roles/').replace('scim/v2/Groups', 'group/id');
    return this.#objectsIn(namespace.path + folder);
  }

  async #try(
    access: ClientAccess,
    [route, name]: Candidate,
    entityNames: readonly string[],
  ): Promise<Escalation | undefined> {
    const { namespace, before, after = '', scope, how } = route;
    const decide = async (object: string, shown = object): Promise<Escalation> => {
      await loopShare();
      const target = targetAt(this.#router, { namespace, path: before + object + after });
      // A name with a slash can lead to another route.
      const isSame = this.#router.route(namespace, target.path)?.path?.pattern === route.declared.pattern;
      const writes = scope === 'policy' ? POLICY_WRITES : WRITES;
      const capabilities = writes.filter((one) => isSame && target.capabilities.includes(one));
      const granted = await access.at({ ...target, capabilities }, scope === 'sudo');
      return { target: { ...target, pattern: namespace.path + before + shown + after }, granted, how };
    };
    if (scope === 'all' || scope === 'sudo' || scope === 'policies') {
      const found = await decide(name.replace(/\*$/, NEW_NAME), name);
      if (found.granted.some((one) => scope !== 'policies' || setsPolicies(route, one))) return found;
      if (scope !== 'policies') return undefined;
    }
    const names = await this.#namesFor(access, route, entityNames);
    const start = foldName(name.slice(0, -1));
    const covered = name.endsWith('*')
      ? names.values().filter((one) => foldName(one).startsWith(start))
      : [name, foldName(name)].filter((one) => names.has(one));
    let tried = 0;
    for (const object of covered) {
      if (
        scope !== 'entity' &&
        access.client.token.namespace.id === namespace.id &&
        access.client.objects.includes(before + object)
      )
        continue;
      const found = await decide(object);
      if (found.granted.length > 0) return found;
      if (++tried < OBJECTS_MAX) continue;
      this.#unknown.add(`Escalations through ${before} were checked for ${String(OBJECTS_MAX)} objects only.`);
      break;
    }
    return undefined;
  }
}
