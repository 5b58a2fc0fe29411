import { needsSudo, ordinaryAccessDenial } from '@coffer/core-authorizer';
import type { JsonObject, NamespaceRef, Operation } from '@coffer/sdk';
import type { Acl } from '@coffer/core-api';
import { NEEDED, capabilityFault, fieldsAt, permissionsOf } from '../compiled-acl.ts';
import type { CompiledAcl, Deciding, NameRouter } from '../compiled-acl.ts';
import { ruleAt } from '../client-address.ts';
import { parameterFault } from '../parameters.ts';
import type { PathRule } from '../rule.ts';
import { matchingRules, policiesOf } from './matching-rules.ts';
import type { MatchingRule } from './matching-rules.ts';
import { whyFirst } from './why-not.ts';

/** A request that somebody wants explained. */
export interface Asked {
  readonly namespace: NamespaceRef;
  readonly path: string;
  readonly operation: Exclude<Operation, 'help'>;
  readonly data: JsonObject;
  readonly wrapTtlSeconds: number | undefined;
  /** The client's. */
  readonly address: string;
}

/** What decided, for programs; the text beside it is for people. */
export type Reason =
  | 'granted'
  | 'open'
  | 'no-rule'
  | 'deny'
  | 'missing-capability'
  | 'wrapping-time'
  | 'required-parameter'
  | 'parameter-not-allowed'
  | 'client-address'
  | 'sudo'
  | 'expired';

/** A rule that matches, and what became of it. */
export interface RuleFate extends MatchingRule {
  readonly decides: boolean;
  readonly why: string;
}

export interface Explanation {
  readonly allowed: boolean;
  readonly reason: Reason;
  readonly message: string;
  /** Those that decide come first. */
  readonly rules: readonly RuleFate[];
}

/**
 * Which rule decides of a request, and why no other one does. The verdict is that of the compiled rules themselves.
 *
 * @param whole the token's rules of all namespaces, of which `acl` decides
 */
export function explain(
  acl: CompiledAcl,
  asked: Asked,
  router: NameRouter,
  nowMs: number,
  whole: Acl = acl,
): Explanation {
  const deciding = acl.deciding(asked.namespace, asked.path, asked.operation);
  const matching = matchingRules(acl, deciding);
  const rules = matching
    .map((rule) => fateOf(rule, deciding, asked.address, nowMs))
    .sort((a, b) => Number(b.decides) - Number(a.decides));
  const { allowed, sudo, reason: text, controlGroup, mfaMethods } = decide(acl, asked);
  const route = router.route(asked.namespace, asked.path);
  const declared = route?.path;
  const places = rules.filter(({ decides }) => decides).map(placeOf);
  const verdict = (reason: Reason, message: string): Explanation => ({
    allowed: reason === 'granted' || reason === 'open',
    reason,
    message: reason === 'open' || places.length === 0 ? message : `${message} (${places.join('; ')})`,
    rules,
  });
  if (declared?.unauthenticated) return verdict('open', 'the path is unauthenticated: no policy applies');
  if (allowed && declared && needsSudo(declared, asked.operation) && !sudo)
    return verdict('sudo', `${text}, but the path needs the capability "sudo" as well`);
  const denial = allowed && route && ordinaryAccessDenial(whole, asked, route, router);
  if (denial) return verdict('missing-capability', `${text}, but ${denial}`);
  const factors = controlGroup?.factors.map(({ name }) => `"${name}"`).join(', ');
  const granted = mfaMethods ? `${text}, with MFA: ${mfaMethods.map(({ name }) => `"${name}"`).join(', ')}` : text;
  if (allowed) return verdict('granted', factors ? `${granted}, after control group approval: ${factors}` : granted);
  const without = (change: (rule: PathRule) => PathRule): boolean =>
    decide(acl.withPolicies(policiesOf(matching, change), asked.address), asked).allowed;
  if (without(({ expiresMs, ...rule }) => (void expiresMs, rule)))
    return verdict('expired', `a rule that granted it has expired; now ${text}`);
  if (without(({ clientCidrs, ...rule }) => (void clientCidrs, rule)))
    return verdict('client-address', `the rule that grants it does not apply to the client address ${asked.address}`);
  return verdict(reasonOf(deciding, asked, router), text);
}

const decide = (acl: CompiledAcl, { namespace, path, operation, data, wrapTtlSeconds }: Asked) =>
  acl.decide(namespace, path, operation, data, wrapTtlSeconds);

const placeOf = ({ policy, rule }: RuleFate): string => `policy "${policy.name}", line ${String(rule.line ?? 0)}`;

function reasonOf(deciding: Deciding, asked: Asked, router: NameRouter): Reason {
  const { operation, wrapTtlSeconds, data } = asked;
  const rules = permissionsOf(deciding);
  if (rules.length === 0) return 'no-rule';
  if (rules.some(({ denied }) => denied)) return 'deny';
  if (rules.some(({ capabilities }) => !capabilities.has(NEEDED[operation]))) return 'missing-capability';
  if (rules.some((rule) => capabilityFault(rule, operation, wrapTtlSeconds) !== undefined)) return 'wrapping-time';
  const fields = fieldsAt(router, asked.namespace, asked.path);
  const lacksOne = rules.some(
    ({ path, capabilities, denied, policies, requiredParameters }) =>
      requiredParameters &&
      parameterFault({ path, capabilities, denied, policies, requiredParameters }, data, fields) !== undefined,
  );
  return lacksOne ? 'required-parameter' : 'parameter-not-allowed';
}

function fateOf(matching: MatchingRule, { own, bare }: Deciding, address: string, nowMs: number): RuleFate {
  const { rule, path } = matching;
  if (rule.expiresMs !== undefined && rule.expiresMs <= nowMs)
    return { ...matching, decides: false, why: `it expired at ${new Date(rule.expiresMs).toISOString()}` };
  const decides = path === own?.path || path === bare?.path;
  if (decides && ruleAt(rule, address) !== rule) {
    const why = `it applies to clients at ${rule.clientCidrs?.join(', ') ?? ''} and grants nothing to ${address}`;
    return { ...matching, decides, why };
  }
  if (decides) {
    const why = ['it applies: it is the most specific matching rule', ...(rule.warnings ?? [])].join('; ');
    return { ...matching, decides, why };
  }
  const first = own?.path ?? '';
  return {
    ...matching,
    decides,
    why: `the rule for "${first}" takes priority: ${whyFirst(first, path, own?.denied ?? false)}`,
  };
}
