import type { Capability, Route } from '@coffer/core-api';
import { isGrant, needsSudo, ordinaryAccessDenial } from '@coffer/core-authorizer';
import type { AppliedPolicy, CompiledAcl, Deciding, NameRouter, PathRule } from '@coffer/core-policies/analysis';
import { capabilityOf, otherPathsOf, parsePolicy, pathInNamespace, writeRule } from '@coffer/core-policies/analysis';
import { withoutEndSlashes } from '@coffer/kernel';
import { RequestError } from '@coffer/sdk';
import type { NamespaceRef } from '@coffer/sdk';
import type { Asked, Explanation } from './explain.ts';
import { OPERATIONS, liftsCondition, withPeerConditions } from './kept-conditions.ts';
import { matchingRules, policiesOf } from './matching-rules.ts';
import type { MatchingRule } from './matching-rules.ts';

/** A policy that would grant a request, or why there is none. */
export type Grant = { readonly policy: string } | { readonly advice: string };

const OTHER_PATHS_MAX = 10;
const NOT_GRANTABLE: Grant = { advice: 'an additional policy cannot grant it: change the rules that apply' };
export const EXPIRED: Grant = { advice: 'the grant has expired: change the expiration of its rule or policy' };
const KEEPS_CONDITIONS: Grant = {
  advice: 'no additional policy grants it and keeps all conditions: meet them, or change the rules that apply',
};

/**
 * The smallest policy that grants a refused request when the token gets it beside its others.
 *
 * A rule for the path itself hides the wider ones, so it says again what they grant there: the token loses nothing.
 * What is returned has been tried, and lifts no condition.
 *
 * @param operations all that are to be granted at the path
 * @param home the namespace of the token, where the policy will be
 */
export function smallestGrant(
  acl: CompiledAcl,
  asked: Asked,
  operations: readonly Asked['operation'][],
  why: Explanation,
  router: NameRouter,
  home: NamespaceRef,
): Grant {
  const { namespace } = asked;
  const bare = withoutEndSlashes(asked.path);
  const whole = namespace.path + bare;
  const path = whole.slice(home.path.length);
  if (!whole.startsWith(home.path)) return { advice: 'no policy of the token can apply to that namespace' };
  if (/\*$|(^|\/)\+(\/|$)|\{\{|\}\}/.test(path))
    return {
      advice: 'no rule can match only this path: a trailing "*", "+" and "{{" are wildcards or templates in a rule',
    };
  const route = router.route(namespace, asked.path);
  const denial = route && acl.touches(namespace, route.mount.prefix) && ordinaryAccessDenial(acl, asked, route, router);
  if (denial) return { advice: denial };
  if (why.reason === 'condition' || (why.reason !== 'sudo' && isGrant(acl.decide(asked)))) return NOT_GRANTABLE;
  // An exact rule would lift its restrictions.
  const unusable = why.rules.find(({ applies, rule }) => applies && rule.unusable)?.rule.unusable;
  if (unusable) return { advice: `${unusable.why}: change the value or the policy` };
  if (why.reason === 'expired') return EXPIRED;
  const deciding = acl.deciding(namespace, `${bare}/`, 'list');
  const own = deciding.path.slice(0, -1);
  const kept = why.rules
    .filter((fate) => fate.applies && fate.path !== own && !fate.rule.capabilities.has('deny'))
    .map(({ rule: { line, ...rule } }): PathRule => (void line, { ...rule, path }));
  const base = policiesOf(rulesAround(acl, deciding, asked, route));
  const requests = operations.map((operation) => ({ ...asked, operation }));
  const needed = requests.flatMap((request): readonly Capability[] => [
    capabilityOf(request.operation),
    ...(sudoIsNeeded(acl, request, router) ? (['sudo'] as const) : []),
  ]);
  const grant = { path, capabilities: new Set<Capability>(needed) };
  if (why.otherPath !== undefined) return exceptionFrom(why.otherPath, acl, base, grant, asked, home);
  for (const rule of [grant, withPeerConditions(grant, acl, asked)]) {
    const policy = tried(acl, base, [rule, ...kept], requests, home);
    if (policy !== undefined) return { policy };
  }
  return why.reason === 'deny' ? NOT_GRANTABLE : KEEPS_CONDITIONS;
}

/** Returns the rules for the request's path, and for the other paths to its object. */
function rulesAround(acl: CompiledAcl, own: Deciding, asked: Asked, route: Route | undefined): readonly MatchingRule[] {
  const others = route ? otherPathsOf(route, asked).map((other) => pathInNamespace(other, route)) : [];
  // A request can name thousands of objects, and each path is compared with every rule.
  const distinct = [...new Set(others)].slice(0, OTHER_PATHS_MAX);
  const places = [own, ...distinct.map((path) => acl.deciding(asked.namespace, path, asked.operation))];
  const all = places.flatMap((place) => matchingRules(acl, place));
  return [...new Map(all.map((matching) => [matching.rule, matching])).values()];
}

/** Such an exception lifts conditions, so it is described and not proposed. */
function exceptionFrom(
  otherPath: string,
  acl: CompiledAcl,
  base: readonly AppliedPolicy[],
  rule: PathRule,
  asked: Asked,
  home: NamespaceRef,
): Grant {
  const policy = applied(writeRule(rule), home);
  const isLifted = policy && isGrant(acl.withPolicies([...base, policy], asked.address).decide(asked));
  if (!isLifted) return NOT_GRANTABLE;
  return {
    advice: `meet the restrictions of "${otherPath}", or make an exception with a rule for exactly "${rule.path}"`,
  };
}

/** Others than those who may go to a mount do not learn which of its paths need it. */
function sudoIsNeeded(acl: CompiledAcl, { namespace, path, operation }: Asked, router: NameRouter): boolean {
  const route = router.route(namespace, path);
  if (!route?.path || !needsSudo(route.path, operation)) return false;
  return route.mount.partOfCore === true || acl.touches(namespace, route.mount.prefix);
}

/** @returns the policy text; undefined if it does not grant the request, takes something away or lifts a condition */
function tried(
  acl: CompiledAcl,
  base: readonly AppliedPolicy[],
  rules: readonly PathRule[],
  requests: readonly Asked[],
  home: NamespaceRef,
): string | undefined {
  const text = writePolicy(rules);
  const policy = applied(text, home);
  const [first] = requests;
  if (!policy || !first) return undefined;
  const after = acl.withPolicies([...base, policy], first.address);
  if (!requests.every((request) => isGrant(after.decide(request)))) return undefined;
  const { namespace, path } = first;
  const bare = withoutEndSlashes(path);
  if ([bare, `${bare}/`].some((place) => liftsCondition(acl, after, { namespace, path: place }))) return undefined;
  const lost = OPERATIONS.filter((other) =>
    [bare, `${bare}/`].some((place) => {
      const may = (rulesOf: CompiledAcl): boolean =>
        isGrant(rulesOf.decide({ namespace, path: place, operation: other }));
      return may(acl) && !may(after);
    }),
  );
  if (lost.length === 0) return text;
  const [grant, ...others] = rules;
  if (!grant || lost.every((other) => grant.capabilities.has(capabilityOf(other)))) return undefined;
  const capabilities = new Set([...grant.capabilities, ...lost.map((other) => capabilityOf(other))]);
  return tried(acl, base, [{ ...grant, capabilities }, ...others], requests, home);
}

/** Rules without restrictions are one: they are for the same path. */
function writePolicy(rules: readonly PathRule[]): string {
  const isPlain = (rule: PathRule): boolean => Object.keys(rule).length === 2;
  const [plain, restricted] = [rules.filter(isPlain), rules.filter((rule) => !isPlain(rule))];
  const [first] = plain;
  const capabilities = new Set(plain.flatMap((rule) => [...rule.capabilities]));
  return [...(first ? [{ path: first.path, capabilities }] : []), ...restricted].map(writeRule).join('');
}

function applied(text: string, home: NamespaceRef): AppliedPolicy | undefined {
  try {
    const { name, rules } = parsePolicy('grant', text);
    return { name, namespaceId: home.id, namespacePath: home.path, rules };
  } catch (error) {
    // A path or a value that HCL has no form for.
    if (error instanceof RequestError) return undefined;
    throw error;
  }
}
