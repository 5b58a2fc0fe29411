import type { Capability, Route, Router } from '@coffer/core-api';
import { needsSudo, ordinaryRequests } from '@coffer/core-authorizer';
import type { CompiledAcl, LoadedPolicy, PathRule } from '@coffer/core-policies/analysis';
import { capabilityOf, isTemplated } from '@coffer/core-policies/analysis';
import type { UsageGroup } from '@coffer/feature-usage';
import { matchingRules } from '../explain/matching-rules.ts';

/** How recorded requests used one rule. */
export interface RuleUse {
  readonly rule: PathRule;
  count: number;
  /** In milliseconds since 1970; 0: never. */
  lastMs: number;
  /** What a repetition of the requests may need. */
  readonly needed: Set<Capability>;
  /** The same by path, relative to the policy's namespace; undefined once they are too many. */
  paths: Map<string, Set<Capability>> | undefined;
}

type Access = Pick<UsageGroup, 'namespace' | 'path' | 'operation'>;

const PATHS_MAX = 100;

/** The tallies do not say whether a handler looked at `sudo`, as those of the core and of credentials' settings do. */
export const mayNeedSudo = (route: Route | undefined, { operation }: Access): boolean =>
  !route?.path ||
  needsSudo(route.path, operation) ||
  route.mount.builtIn !== undefined ||
  (!route.mount.type.secrets && ['create', 'update', 'patch'].includes(operation));

/** A request, and the ordinary requests that its route stands for. */
export function withImplied(group: UsageGroup, router: Pick<Router, 'route'>): readonly UsageGroup[] {
  const route = router.route(group.namespace, group.path);
  const implied = route ? ordinaryRequests(group, route, router) : [];
  return [
    group,
    ...implied.flatMap(({ path, operation }) => (operation === 'help' ? [] : { ...group, path, operation })),
  ];
}

/** Attributes requests to the rules of one policy. */
export class RuleUses {
  readonly uses: readonly RuleUse[];
  /** The policy to compile for `add`. Each rule has its index as its line, since several may share a line. */
  readonly policy: LoadedPolicy;
  readonly #router: Pick<Router, 'route'>;

  constructor(policy: LoadedPolicy, router: Pick<Router, 'route'>) {
    const { rules } = policy.parsed;
    const indexed = rules.map((rule, line) => ({ ...rule, line }));
    this.uses = rules.map((rule) => ({ rule, count: 0, lastMs: 0, needed: new Set(), paths: new Map() }));
    this.policy = {
      ...policy,
      plainRules: indexed.filter((rule) => !isTemplated(rule)),
      templatedRules: indexed.filter(isTemplated),
    };
    this.#router = router;
  }

  /** @param acl of all policies of the caller @returns whether any rule of this policy was used */
  add(acl: CompiledAcl, group: UsageGroup): boolean {
    const { count, lastMs } = group;
    const used = new Set(withImplied(group, this.#router).flatMap((access) => this.#attribute(acl, access)));
    for (const use of used) {
      use.count += count;
      use.lastMs = Math.max(use.lastMs, lastMs);
    }
    return used.size > 0;
  }

  #attribute(acl: CompiledAcl, access: Access): readonly RuleUse[] {
    const { namespace, operation } = access;
    const deciding = acl.deciding(namespace, access.path, operation);
    const permissions = acl.permissions(namespace, access.path, operation);
    const capability = capabilityOf(operation);
    if (permissions.some(({ capabilities }) => !capabilities.has(capability))) return [];
    // The same write is `create` the first time, and `update` the next.
    const needed: Capability[] =
      capability === 'create' || capability === 'update' ? ['create', 'update'] : [capability];
    if (mayNeedSudo(this.#router.route(namespace, access.path), access)) needed.push('sudo');
    return matchingRules(acl, deciding).flatMap(({ policy, rule, path }) => {
      const use = policy.name === this.policy.stored.name ? this.uses[rule.line ?? -1] : undefined;
      const granted = needed.filter((one) => rule.capabilities.has(one));
      if (!use || granted.length === 0 || !permissions.some((permission) => permission.path === path)) return [];
      for (const one of granted) use.needed.add(one);
      const relative = deciding.path.slice(policy.namespacePath.length);
      use.paths?.set(relative, new Set([...(use.paths.get(relative) ?? []), ...granted]));
      // One exact rule cannot stand for a request that two rules must grant.
      if (deciding.bare || (use.paths?.size ?? 0) > PATHS_MAX) use.paths = undefined;
      return [use];
    });
  }
}
