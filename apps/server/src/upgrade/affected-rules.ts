/* For each security fix, the rules that it affects. Any policies may be on one token. */
import type { Capability } from '@coffer/core-api';
import { isDeny } from '@coffer/core-policies';
import type { PathRule } from '@coffer/core-policies';
import { PLACEHOLDER } from '@coffer/sdk';
import { areNested, intersect, tableOf } from './policy-index.ts';
import type { IndexedPolicy, IndexedRule, Match, PolicyIndex } from './policy-index.ts';
import { pathsOf } from './stored-namespaces.ts';

/** Each affected rule, perhaps with another rule that the token must have too. */
export type Affected = Iterable<readonly [IndexedRule, IndexedRule?]>;

/** A policy with affected rules. */
export interface PolicyWithRules {
  readonly namespace: string;
  readonly name: string;
  /** Of its affected rules. */
  readonly paths: readonly string[];
  /** The policies of which a token must have one too, each after its namespace. Empty if this one is enough. */
  readonly together_with: readonly string[];
}

/** Groups affected rules by their policies. */
export function policiesOf(rules: Affected): readonly PolicyWithRules[] {
  const found = new Map<IndexedPolicy, { paths: Set<string>; others: Set<IndexedPolicy> }>();
  for (const [rule, other = rule] of rules) {
    const entry = found.get(rule.policy) ?? { paths: new Set(), others: new Set() };
    entry.paths.add(rule.written);
    entry.others.add(other.policy);
    found.set(rule.policy, entry);
  }
  return [...found].map(([policy, { paths, others }]) => ({
    namespace: policy.namespace.path,
    name: policy.name,
    paths: [...paths],
    together_with: others.has(policy) ? [] : [...others].map(({ namespace, name }) => namespace.path + name),
  }));
}

const OPERATIONS = ['create', 'read', 'update', 'patch', 'delete', 'list', 'scan', 'subscribe'] as const;

const MOUNT_SETTINGS: readonly string[] = [
  'default_lease_ttl',
  'max_lease_ttl',
  'audit_non_hmac_request_keys',
  'audit_non_hmac_response_keys',
  'listing_visibility',
  'passthrough_request_headers',
  'allowed_response_headers',
  'delegated_auth_accessors',
  'token_type',
  'user_lockout_config',
  'plugin_version',
  'trim_request_trailing_slashes',
  'allowed_managed_keys',
  'identity_token_key',
  'force_no_cache',
];

/** Whether a rule requires response wrapping. */
export const needsWrapping = (rule: PathRule): boolean =>
  Boolean(rule.minWrappingTtlSeconds || rule.maxWrappingTtlSeconds);
const homeOf = (rule: IndexedRule): string => rule.policy.namespace.path;

/** Whether a rule constrains any parameter. */
export const hasParameterRules = (rule: PathRule): boolean =>
  Boolean(rule.requiredParameters ?? rule.allowedParameters ?? rule.deniedParameters);

/** Whether a rule requires MFA, a client address or approval for a capability. */
export function hasConditions(rule: PathRule, capability: Capability): boolean {
  if (rule.mfaMethods) return true;
  if (!rule.capabilities.has(capability)) return false;
  const factors = rule.controlGroup?.factors ?? [];
  return Boolean(rule.clientCidrs) || factors.some(({ capabilities }) => capabilities?.includes(capability) ?? true);
}

/** Whether a rule does more than to grant or omit a capability. */
export function restricts(rule: PathRule, capability: Capability): boolean {
  if (isDeny(rule) || hasConditions(rule, capability)) return true;
  if (!rule.capabilities.has(capability)) return false;
  if (needsWrapping(rule)) return true;
  if (capability === 'read')
    return Boolean(
      rule.requiredParameters?.length ||
      rule.deniedParameters?.has('version') ||
      rule.allowedParameters?.has('version'),
    );
  const isWrite = capability === 'create' || capability === 'update' || capability === 'patch';
  return isWrite && hasParameterRules(rule);
}

/** Whether a rule restricts any operation. */
export const isRestricting = (rule: PathRule): boolean => OPERATIONS.some((capability) => restricts(rule, capability));

/** Whether a token with the policies of these rules has a capability without restrictions. */
function permitTogether(rules: readonly IndexedRule[], path: string, capability: Capability): boolean {
  const deciding = rules.flatMap(({ policy }) => policy.table.find(path, false) ?? []);
  const best = tableOf(deciding).find(path, false);
  if (!best?.capabilities.has(capability) || best.denied) return false;
  return !rules.some((rule) => rule.path === best.path && restricts(rule, capability));
}

const restricting = (index: PolicyIndex, pattern: string, capability: Capability): readonly Match[] =>
  index.matching(pattern).filter(({ rule }) => restricts(rule, capability));

/** The restrictions that 0.4.0 took for a missing capability, also because a narrower rule hid them. */
function overlooked(index: PolicyIndex, pattern: string, capability: Capability): readonly Match[] {
  const isSilent = (rule: PathRule): boolean => !rule.capabilities.has(capability) && !rule.capabilities.has('deny');
  return restricting(index, pattern, capability).flatMap(({ rule, path }) => {
    if (rule.clientCidrs || isSilent(rule)) return [{ rule, path }];
    return index
      .matching(path)
      .filter((other) => homeOf(other.rule) === homeOf(rule) && isSilent(other.rule))
      .filter((other) => tableOf([rule, other.rule]).find(other.path, false)?.path !== rule.path)
      .map((other) => ({ rule, path: other.path }));
  });
}

/** The grants of a route that the restricting rule's policy does not take away. */
function* bypassing(index: PolicyIndex, restriction: IndexedRule, route: string, capability: Capability): Affected {
  for (const { rule, path } of index.granting(route, capability)) {
    const own = restriction.policy.table.find(path, false);
    const best = own && homeOf(rule) === homeOf(restriction) ? tableOf([own, rule]).find(path, false) : rule;
    if (best?.capabilities.has(capability) && best.path !== restriction.path) yield [rule, restriction];
  }
}

export function* ancestorRestrictions(index: PolicyIndex): Affected {
  for (const namespace of index.namespaces.filter(({ hasGroups }) => hasGroups))
    for (const capability of OPERATIONS)
      for (const { rule, path } of overlooked(index, `${namespace.path}*`, capability)) {
        if (homeOf(rule).length >= namespace.path.length) continue;
        for (const grant of index.granting(path, capability))
          if (grant.rule.policy.namespace === namespace) yield [rule, grant.rule];
      }
}

export function* approverRestrictions(index: PolicyIndex): Affected {
  for (const home of new Set(index.rules.filter((rule) => rule.controlGroup).map(homeOf))) {
    if (home === '' && index.namespaces.length === 1) continue;
    for (const { rule, path } of restricting(index, `${home}sys/control-group/authorize`, 'update'))
      if (!permitTogether([rule], path, 'update')) yield [rule];
  }
}

/** The grants of some routes, in the namespaces that a token with this rule can reach. */
const grantsNear = (
  index: PolicyIndex,
  rule: IndexedRule,
  routes: readonly string[],
  capability: Capability,
): readonly IndexedRule[] =>
  index.namespaces
    .filter(({ path }) => areNested(path, homeOf(rule)))
    .flatMap(({ path }) => routes.flatMap((route) => index.granting(path + route, capability)))
    .map((match) => match.rule)
    .filter(
      (grant) =>
        homeOf(grant) === homeOf(rule) || (homeOf(grant) > homeOf(rule) ? grant : rule).policy.namespace.hasGroups,
    );

export function* createdTokens(index: PolicyIndex): Affected {
  const routes = ['auth/token/create', 'auth/token/create-orphan', 'auth/token/create/+'];
  for (const namespace of index.namespaces.filter(({ hasGroups }) => hasGroups)) {
    const grants = routes
      .flatMap((route) => index.granting(namespace.path + route, 'sudo'))
      .filter(({ rule }) => rule.policy.namespace === namespace);
    for (const { rule } of OPERATIONS.flatMap((capability) => restricting(index, `${namespace.path}*`, capability)))
      if (homeOf(rule).length < namespace.path.length) for (const grant of grants) yield [rule, grant.rule];
  }
  for (const rule of index.rules.filter((one) => one.mfaMethods ?? one.controlGroup ?? one.clientCidrs))
    for (const grant of grantsNear(index, rule, routes, 'update')) yield [rule, grant];
}

export function* sudoCopy(index: PolicyIndex): Affected {
  for (const { path: home, engines } of index.namespaces) {
    const grants = ['copy', 'move', 'recover'].flatMap((kind) => index.granting(`${home}sys/secrets/${kind}`, 'sudo'));
    if (grants.length === 0) continue;
    const sources = [
      ...pathsOf(engines, 'kv').map((mount) => [mount, mount] as const),
      ...pathsOf(engines, 'kv-v2').flatMap((mount) =>
        ['data/', 'metadata/'].map((read) => [mount + read, `${mount}metadata/`] as const),
      ),
    ];
    for (const [read, deleted] of sources)
      for (const { rule, path } of restricting(index, `${read}*`, 'read')) {
        // Without `read`, a copy has always needed `delete`.
        const mayDelete = index
          .granting(deleted + path.slice(read.length), 'delete')
          .some((match) => permitTogether([rule, match.rule], match.path, 'delete'));
        if (mayDelete) for (const grant of grants) yield [grant.rule, rule];
      }
  }
}

export function* detailedLists(index: PolicyIndex): Affected {
  for (const { path: home, engines } of index.namespaces) {
    const lists = [
      [`${home}sys/policies/acl/`, `${home}sys/policies/detailed/acl/`] as const,
      ...pathsOf(engines, 'kv-v2').map((mount) => [`${mount}metadata/`, `${mount}detailed-metadata/`] as const),
    ];
    for (const [ordinary, detailed] of lists)
      for (const capability of ['list', 'read'] as const)
        for (const { rule, path } of [`${ordinary}*`, ordinary.slice(0, -1)].flatMap((one) =>
          overlooked(index, one, capability),
        )) {
          const route = detailed + path.slice(ordinary.length);
          for (const form of [route, route.replace(/[^/]*$/, ''), route.replace(/\/[^/]*$/, '')])
            yield* bypassing(index, rule, form, 'list');
        }
    for (const { rule, path } of overlooked(index, `${home}sys/policies/acl/*`, 'read'))
      for (const grant of index.granting(path.replace('sys/policies/acl/', 'sys/policies/trial/acl/'), 'update'))
        if (!permitTogether([rule, grant.rule], path, 'read') && permitTogether([rule, grant.rule], path, 'update'))
          yield [grant.rule, rule];
    for (const mount of pathsOf(engines, 'pki'))
      for (const { rule } of ['certs', 'certs/'].flatMap((list) => overlooked(index, mount + list, 'list')))
        yield* bypassing(index, rule, `${mount}certs/detailed*`, 'list');
  }
}

export function* scans(index: PolicyIndex): Affected {
  for (const { path: home, engines } of index.namespaces) {
    const trees = [...pathsOf(engines, 'kv'), ...pathsOf(engines, 'kv-v2').map((mount) => `${mount}metadata/`)].map(
      (top) => [top, top] as const,
    );
    const detailed = pathsOf(engines, 'kv-v2').map(
      (mount) => [`${mount}detailed-metadata/`, `${mount}metadata/`] as const,
    );
    const scanned = [...trees, ...detailed].flatMap(([route, top]) =>
      index
        .granting(`${route}*`, 'scan')
        .map(({ rule, path }) => ({ rule, path: `${top}${path.slice(route.length).replace(/\+?\*?$/, '')}*` })),
    );
    for (const { rule } of index.granting(`${home}sys/namespaces*`, 'scan'))
      for (const { path } of index.namespaces)
        if (path !== home && path.startsWith(home)) scanned.push({ rule, path: `${path}sys/namespaces*` });
    for (const { rule: grant, path } of scanned) {
      const lists = restricting(index, path, 'list').filter(({ rule }) => !rule.capabilities.has('deny'));
      const entries = restricting(index, path, 'read').filter(({ rule }) => rule.clientCidrs);
      for (const { rule } of [...lists, ...entries, ...overlooked(index, path, 'list')])
        if (rule !== grant) yield [grant, rule];
    }
  }
}

export function* batchRevocations(index: PolicyIndex): Affected {
  for (const { path: home } of index.namespaces) {
    const paths = [`${home}auth/token/revoke`, `${home}auth/token/revoke-accessor`];
    if (paths.some((path) => restricting(index, path, 'update').length === 0)) continue;
    for (const { rule } of paths.flatMap((path) => overlooked(index, path, 'update')))
      yield* bypassing(index, rule, `${home}auth/token/revoke-batch`, 'update');
  }
}

export function* searches(index: PolicyIndex): Affected {
  for (const mount of index.namespaces.flatMap(({ engines }) => pathsOf(engines, 'kv-v2'))) {
    const moved = (path: string, to: string): string => mount + path.slice(mount.length).replace(/^[^/]*/, to);
    const seesOnlySubkeys = (rules: readonly IndexedRule[], path: string): boolean =>
      permitTogether(rules, moved(path, 'subkeys'), 'read') &&
      !permitTogether(rules, moved(path, 'metadata'), 'list') &&
      !['data', 'metadata'].some((kind) => permitTogether(rules, moved(path, kind), 'read'));
    for (const { rule: grant, path } of index.granting(`${mount}subkeys/*`, 'read')) {
      if (seesOnlySubkeys([grant], path)) yield [grant];
      for (const data of index.matching(moved(path, 'data'))) {
        const metadata = index
          .matching(moved(data.path, 'metadata'))
          .filter(({ rule }) => rule.policy === data.rule.policy);
        if (metadata.some((one) => seesOnlySubkeys([grant, data.rule, one.rule], one.path))) yield [grant, data.rule];
      }
    }
  }
}

/** Pairs of rules that add up, of which the second passes a test. */
function* merged(index: PolicyIndex, test: (rule: IndexedRule) => boolean): Iterable<[IndexedRule, IndexedRule]> {
  for (const rules of Map.groupBy(index.rules, (rule) => `${homeOf(rule)}\n${rule.path}`).values())
    for (const other of rules.filter(test)) for (const rule of rules) yield [rule, other];
}

export function* events(index: PolicyIndex): Affected {
  const withholds = (rule: PathRule): boolean =>
    needsWrapping(rule) ||
    (rule.controlGroup?.factors ?? []).some(({ capabilities = ['read'] }) =>
      capabilities.some((one) => one === 'read' || one === 'subscribe'),
    );
  for (const pair of merged(index, withholds)) if (pair[0].capabilities.has('subscribe')) yield pair;
}

export function* wrappingTtls(index: PolicyIndex): Affected {
  for (const [rule, other] of merged(index, needsWrapping)) {
    const isLonger = (rule.maxWrappingTtlSeconds ?? 0) > (other.maxWrappingTtlSeconds || Infinity);
    if (isLonger || (rule.minWrappingTtlSeconds === 0 && other.minWrappingTtlSeconds)) yield [rule, other];
  }
}

/** Each required method by name, or `+` if the rule has its ID. */
const requiredMethods = ({ rules }: PolicyIndex): readonly (readonly [IndexedRule, string])[] =>
  rules.flatMap((rule) =>
    (rule.mfaMethods ?? []).map((name) => [rule, /^[\da-f-]{36}/.test(name) ? '+' : name] as const),
  );

export function* ownEnrollment(index: PolicyIndex): Affected {
  for (const [rule, name] of requiredMethods(index)) {
    const [named, login] = [`sys/mfa/method/totp/${name}/`, 'identity/mfa/method/totp/'];
    const grants = [
      ...grantsNear(index, rule, [`${named}generate`], 'read'),
      ...grantsNear(index, rule, [`${named}admin-generate`, `${login}generate`, `${login}admin-generate`], 'update'),
    ];
    for (const grant of grants) if (/[*+]\/?$/.test(grant.written)) yield [grant, rule];
  }
}

export function* ownMethod(index: PolicyIndex): Affected {
  for (const [rule, name] of requiredMethods(index)) {
    const routes = [
      `sys/mfa/method/+/${name}`,
      `sys/mfa/method/totp/${name}/admin-destroy`,
      'identity/mfa/method/+/+',
      'identity/entity/merge',
    ];
    for (const capability of ['update', 'delete'] as const)
      for (const grant of grantsNear(index, rule, routes, capability))
        if (!/(generate|self-enroll)$/.test(grant.path)) yield [grant, rule];
  }
}

const mountPaths = (home: string): readonly string[] => [`${home}sys/mounts/*`, `${home}sys/auth/*`];

export function* managedKeys(index: PolicyIndex): Affected {
  for (const { path: home, managedKeys: keys } of index.namespaces)
    for (const { rule } of keys.flatMap((key) => index.granting(`${home}sys/managed-keys/${key}`, 'delete')))
      if (!rule.policy.table.find(`${home}sys/managed-keys/+/+`, false)?.capabilities.has('sudo')) yield [rule];
  for (const { path: home, managedKeys: keys } of index.namespaces)
    for (const { rule } of index.granting(`${home}sys/mounts/*`, 'update')) {
      const mayGive = (key: string): boolean => {
        const granted = rule.policy.table.find(`${home}sys/managed-keys/${key}`, false)?.capabilities;
        return Boolean(granted?.has('update') && (granted.has('sudo') || !key.startsWith('pkcs11/')));
      };
      if (!keys.every(mayGive)) yield [rule];
    }
}

export function* mountConfig({ rules, namespaces }: PolicyIndex): Affected {
  const patterns = namespaces.flatMap(({ path }) => mountPaths(path));
  for (const rule of rules) {
    const { allowedParameters: allowed, deniedParameters: denied, path } = rule;
    if (path.endsWith('/tune') || denied?.has('*') || denied?.get('config')?.length === 0) continue;
    if (allowed?.size && !allowed.has('config') && !allowed.has('*')) continue;
    const namesSetting = MOUNT_SETTINGS.some((name) => denied?.has(name) || allowed?.get(name)?.length);
    if (namesSetting && patterns.some((pattern) => intersect(path, pattern))) yield [rule];
  }
}

export function* deniedValues({ rules }: PolicyIndex): Affected {
  for (const rule of rules)
    for (const [name, values] of rule.deniedParameters ?? []) {
      // These fields have always been compared item by item.
      if (name === '*' || (name.endsWith('policies') && /^(auth|identity)\//.test(rule.written))) continue;
      if (!values.includes('*') && values.some((value) => typeof value !== 'boolean')) yield [rule];
    }
}

/** The placeholders whose values can be unusable: all but IDs. */
const freeTextIn = ({ written }: IndexedRule): readonly string[] =>
  (written.match(PLACEHOLDER) ?? []).filter((one) => one.includes('metadata.') || !/\.id\s*\}/.test(one));

/** Every cluster has this rule, and it narrows only what a caller may do to its own entity. */
const isOwnEntity = ({ policy, written }: IndexedRule): boolean =>
  policy.name === 'default' && written === 'identity/entity/name/{{identity.entity.name}}';

/** Templated rules that are stricter than a rule which took their place if a value was unusable. */
export function* templateValues(index: PolicyIndex): Affected {
  for (const rule of index.rules) {
    const placeholders = freeTextIn(rule);
    if (placeholders.length === 0 || isDeny(rule) || isOwnEntity(rule)) continue;
    const hasParameters = Boolean(rule.allowedParameters ?? rule.deniedParameters);
    const withholds = (capability: Capability): boolean =>
      !rule.capabilities.has(capability) || hasParameters || restricts(rule, capability);
    const pattern = `${homeOf(rule)}${rule.written.slice(0, rule.written.indexOf('{{'))}*`;
    for (const { rule: other } of index.matching(pattern)) {
      const wasDroppedToo = placeholders.every((one) => other.written.includes(one)) && other.policy === rule.policy;
      if (!wasDroppedToo && !isDeny(other) && [...other.capabilities].some(withholds)) yield [rule, other];
    }
  }
}

/** Rules for the prefix `auth` alone, which were enough to retire batch token keys beside some unrelated rules. */
export function* keyRetirement(index: PolicyIndex): Affected {
  for (const { rule, path } of index.granting('sys/leases/revoke-prefix/auth', 'update')) {
    if (/[*/]$/.test(rule.path) || permitTogether([rule], `${path}/*`, 'update')) continue;
    for (const grant of index.granting('sys/rotate/batch-token-key/retire', 'sudo'))
      if (!permitTogether([rule, grant.rule], `${path}/*`, 'update')) yield [rule, grant.rule];
  }
}
