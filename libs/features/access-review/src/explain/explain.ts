import type { Access, Decision, Denial } from '@coffer/core-api';
import { isGrant } from '@coffer/core-authorizer';
import type { CompiledAcl, Deciding, Permission } from '@coffer/core-policies/analysis';
import { ruleAt, unescaped } from '@coffer/core-policies/analysis';
import type { JsonObject, NamespaceRef, Operation } from '@coffer/sdk';
import { foldName } from '@coffer/sdk';
import { describeDecision } from '../predict.ts';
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
  readonly storedPaths?: Access['storedPaths'];
}

/** What decided, for programs; the text beside it is for people. */
export type Reason = 'granted' | 'open' | Denial['cause'];

/** A rule that matches, and what became of it. */
export interface RuleFate extends MatchingRule {
  /** Whether it is among the most specific rules for the request's own path. */
  readonly applies: boolean;
  /** Whether the decision names it. */
  readonly decides: boolean;
  readonly why: string;
}

export interface Explanation {
  readonly allowed: boolean;
  readonly reason: Reason;
  readonly message: string;
  /** Those that decide come first. */
  readonly rules: readonly RuleFate[];
  /** See `Decision.otherPath`. */
  readonly otherPath: string | undefined;
}

/** Which rules led to a decision, and why no other one did. @param acl of the namespace that decided */
export function explain(acl: CompiledAcl, asked: Asked, decision: Decision, nowMs: number): Explanation {
  const deciding = acl.deciding(asked.namespace, asked.path, asked.operation);
  const matching = matchingRules(acl, deciding);
  const permissions = acl.permissions(asked.namespace, asked.path, asked.operation);
  const named = new Map(namedRules(decision).map((fate) => [keyOf(fate), fate]));
  const own = matching.map((rule): RuleFate => {
    const standing = standingOf(rule, deciding, permissions, asked.address, nowMs);
    // A rule with an unusable template value decides by not granting, which no decision names.
    const decides = named.has(keyOf(rule)) || (standing.applies && rule.rule.unusable !== undefined);
    return {
      ...rule,
      applies: standing.applies,
      decides,
      why: standing.why ?? whyOf(rule, standing, decides, deciding),
    };
  });
  for (const rule of matching) named.delete(keyOf(rule));
  const rules = [...own, ...named.values()].sort((a, b) => Number(b.decides) - Number(a.decides));
  const verdict = (reason: Reason, message: string): Explanation => ({
    allowed: isGrant(decision),
    reason,
    message: withPlaces(message, rules),
    rules,
    otherPath: decision.otherPath,
  });
  if (isGrant(decision)) return verdict('granted', describeDecision(decision));
  const { cause, reason: text } = decision;
  const alone = acl.decide(asked);
  if (isGrant(alone)) return verdict(cause, `${alone.reason}, but ${text}${cause === 'sudo' ? ' as well' : ''}`);
  if (decision.otherPath !== undefined) return verdict(cause, text);
  const unexpired = policiesOf(matching, ({ expiresMs, ...rule }) => (void expiresMs, rule));
  if (isGrant(acl.withPolicies(unexpired, asked.address).decide(asked)))
    return verdict('expired', `a rule that granted it has expired; now ${text}`);
  if (permissions.some(({ denied }) => denied)) return verdict('deny', text);
  if (cause !== 'client-address') return verdict(cause, text);
  return verdict(cause, `the rule that grants it does not apply to the client address ${asked.address}`);
}

/** Returns the rules that a decision names, whichever path, namespace or token they are for. */
export function namedRules({ decidedBy = [] }: Decision): readonly RuleFate[] {
  return decidedBy.map(({ policy: { name, namespaceId, namespacePath = '' }, rule }) => ({
    policy: { name, namespaceId, namespacePath, rules: [] },
    rule: {
      path: unescaped(rule.path).slice(namespacePath.length),
      line: rule.line ?? 0,
      capabilities: rule.elsewhere ?? rule.capabilities,
    },
    path: unescaped(rule.path),
    applies: false,
    decides: true,
    why: 'it applies to this request too',
  }));
}

/** Adds the policy and the line of each deciding rule to a message. */
export function withPlaces(message: string, rules: readonly RuleFate[]): string {
  const places = rules.filter(({ decides }) => decides).map(placeOf);
  return places.length === 0 ? message : `${message} (${places.join('; ')})`;
}

/** One line can hold several rules, and the path of one rule has several spellings. */
const keyOf = ({ policy, rule, path }: MatchingRule): string =>
  JSON.stringify([policy.namespaceId, policy.name, rule.line ?? 0, foldName(path)]);

const placeOf = ({ policy, rule }: RuleFate): string =>
  `policy "${policy.name}", line ${String(rule.line ?? 0)}${rule.unusable ? `, which only restricts: ${rule.unusable.why}` : ''}`;

/** Where a rule stands among those for the request's own path. */
interface Standing {
  readonly applies: boolean;
  /** Set if something about the rule itself says more than its priority. */
  readonly why?: string;
}

function standingOf(
  { rule, path }: MatchingRule,
  { own, bare }: Deciding,
  permissions: readonly Permission[],
  address: string,
  nowMs: number,
): Standing {
  if (rule.expiresMs !== undefined && rule.expiresMs <= nowMs)
    return { applies: false, why: `it expired at ${new Date(rule.expiresMs).toISOString()}` };
  if (rule.unusable) {
    const why = `${rule.unusable.why}, so it grants nothing but still restricts`;
    return { applies: permissions.some((one) => unescaped(one.path) === path), why };
  }
  const applies = path === own?.path || path === bare?.path;
  if (!applies || ruleAt(rule, address) === rule) return { applies };
  return {
    applies,
    why: `it applies to clients at ${rule.clientCidrs?.join(', ') ?? ''} and grants nothing to ${address}`,
  };
}

function whyOf({ rule, path }: MatchingRule, { applies }: Standing, decides: boolean, { own }: Deciding): string {
  if (applies && decides)
    return ['it applies: it is the most specific matching rule', ...(rule.warnings ?? [])].join('; ');
  if (applies) return 'it is the most specific matching rule, but another rule restricts the request';
  if (decides) return 'its restrictions hold, although another rule is more specific';
  const first = own?.path ?? '';
  return `the rule for "${first}" takes priority: ${whyFirst(first, path, own?.denied ?? false)}`;
}
