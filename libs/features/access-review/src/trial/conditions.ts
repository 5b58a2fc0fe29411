/* The conditions of a decision, and which of two is the stricter. */
import type { Capability } from '@coffer/core-api';
import { isDeny } from '@coffer/core-policies/analysis';
import type { PathRule, Permission, TracedDecision, TracedRule } from '@coffer/core-policies/analysis';
import { matchesAny } from '@coffer/glob';
import { onceForEach } from '@coffer/kernel';
import { inCidrs } from '@coffer/sdk';

/** A condition that changes. `description` completes "may OPERATION PATH". */
export type Difference = readonly [direction: 'loosened' | 'tightened', condition: string, description: string];

type Reader<T> = (decision: TracedDecision, capability: Capability) => readonly T[];
type Comparison = (
  before: TracedDecision,
  after: TracedDecision,
  capability: Capability,
  capabilityBefore?: Capability,
) => readonly Difference[];
type Parameters = ReadonlyMap<string, readonly unknown[]>;

/** @param read returns requirements that all hold @param implies whether the first is at least as strict */
function condition<T>(
  name: string,
  read: Reader<T>,
  implies: (a: T, b: T) => boolean,
  [removed, loosened, added, tightened = added]: readonly [string, string, string, string?],
): Comparison {
  const lacks = (all: readonly T[], wanted: readonly T[]): boolean =>
    wanted.some((b) => !all.some((a) => a === b || implies(a, b)));
  return (before, after, capability, capabilityBefore = capability) => {
    const [had, has] = [read(before, capabilityBefore), read(after, capability)];
    const found: Difference[] = [];
    if (lacks(has, had)) found.push(['loosened', name, has.length === 0 ? removed : loosened]);
    if (lacks(had, has)) found.push(['tightened', name, had.length === 0 ? added : tightened]);
    return found;
  };
}

/** A constraint on the request's input. A token does not inherit those from its creator. */
function input<T>(read: (rule: Permission) => T | undefined, capabilities?: readonly Capability[]): Reader<T> {
  return (decision, capability) => {
    const rules = capabilities?.includes(capability) === false ? [] : decision.rules;
    return (rules ?? []).flatMap((rule) => {
      const value = rule.only !== 'conditions' && read(rule);
      return value ? [value] : [];
    });
  };
}

export const granting = ({ sources = [], readFor }: TracedRule, capability: Capability): readonly PathRule[] =>
  sources.filter((rule) => (rule.elsewhere ?? rule.capabilities).has(readFor ?? capability));

/** Nothing if one of them never expires. */
export function lastExpiration(rules: readonly PathRule[]): readonly number[] {
  const ms = rules.reduce((last, { expiresMs = Infinity }) => Math.max(last, expiresMs), -Infinity);
  return Number.isFinite(ms) ? [ms] : [];
}

const setOf = onceForEach((values: readonly unknown[]) => new Set(values.map((value) => JSON.stringify(value))));
const isSubset = (a: readonly unknown[], b: readonly unknown[]): boolean =>
  setOf(a)
    .values()
    .every((value) => setOf(b).has(value));
const bitsOf = (block: string): number => Number(block.split('/')[1] ?? (block.includes(':') ? 128 : 32));
const isSubnet = (a: string, b: string): boolean => bitsOf(a) >= bitsOf(b) && inCidrs(a.replace(/\/.*/, ''), [b]);

/** Whether `b` lists all that `a` does. Patterns are compared as text. */
const isWithin = (a: Parameters, b: Parameters): boolean =>
  [...a.keys(), ...b.keys()].every((name) => {
    const [inner, outer] = [a, b].map((map) => map.get(name) ?? map.get('*'));
    return !inner || (outer && (outer.length === 0 || (inner.length > 0 && isSubset(inner, outer))));
  });

export const WITH_PARAMETERS: readonly Capability[] = ['read', 'create', 'update', 'patch'];
/** Longer lists of blocks or event types are compared as text: comparing each pair would block the event loop. */
const PAIRS_MAX = 2500;

const isCovered = (a: readonly string[], b: readonly string[], covers: (one: string) => boolean): boolean =>
  isSubset(a, b) || (a.length * b.length <= PAIRS_MAX && a.every(covers));

/** For two denials. */
export const DENIAL_EXPIRATION: Comparison = condition(
  'expiration',
  ({ rules = [] }) =>
    lastExpiration(rules[0]?.sources?.filter(isDeny) ?? [])
      .concat(Infinity)
      .slice(0, 1),
  (a, b) => a >= b,
  ['', 'sooner, when the denial expires', 'later or never, because the denial lasts longer'],
);

/** For two grants. Descriptions name no value: it may come from a policy that the caller cannot read. */
export const CONDITIONS: readonly Comparison[] = [
  condition(
    'control_group',
    (decision) => {
      const group = decision.effect === 'conditional' ? decision.controlGroup : undefined;
      return group?.factors.map((factor) => ({ ...factor, ttl: group.ttlSeconds ?? Infinity })) ?? [];
    },
    (a, b) =>
      a.namespaceId === b.namespaceId &&
      a.approvals >= b.approvals &&
      a.ttl <= b.ttl &&
      isSubset(a.groupNames, b.groupNames) &&
      isSubset(a.groupIds, b.groupIds),
    ['without approval', 'with weaker approval', 'only with approval', 'only with stricter approval'],
  ),
  condition(
    'mfa_methods',
    (decision) => (decision.effect === 'conditional' && decision.mfaMethods.length > 0 ? [decision.mfaMethods] : []),
    (a, b) => isSubset(b, a),
    ['without MFA', 'without a former MFA method', 'only with MFA', 'only with a further MFA method'],
  ),
  condition(
    'allowed_client_cidrs',
    ({ rules = [] }, capability) =>
      rules
        .map((rule) => granting(rule, capability).map(({ clientCidrs = [] }) => clientCidrs))
        .flatMap((lists) => (lists.length > 0 && lists.every(({ length }) => length > 0) ? [lists.flat()] : [])),
    (a, b) => isCovered(a, b, (inner) => b.some((outer) => isSubnet(inner, outer))),
    ['from any address', 'from more addresses', 'only from some addresses', 'from fewer addresses'],
  ),
  condition(
    'min_wrapping_ttl',
    input((rule) => rule.minWrappingTtlSeconds),
    (a, b) => a >= b,
    ['without a minimum wrapping TTL', 'with a shorter wrapping TTL', 'only wrapped, with a higher minimum TTL'],
  ),
  condition(
    'max_wrapping_ttl',
    input((rule) => rule.maxWrappingTtlSeconds),
    (a, b) => a <= b,
    ['without a maximum wrapping TTL', 'with a longer wrapping TTL', 'only wrapped, with a lower maximum TTL'],
  ),
  condition(
    'allowed_parameters',
    input(
      ({ allowedParameters: map, comparesWholeLists }) => (map?.size ? { map, comparesWholeLists } : undefined),
      WITH_PARAMETERS,
    ),
    (a, b) => isWithin(a.map, b.map) && (a.comparesWholeLists ?? !b.comparesWholeLists),
    ['without a list of allowed parameters', 'with more parameters or values', 'with fewer parameters or values'],
  ),
  condition(
    'denied_parameters',
    input(({ deniedParameters: map }) => (map?.size ? map : undefined), WITH_PARAMETERS),
    (a, b) => a.has('*') || (!b.has('*') && isWithin(b, a)),
    ['with all parameters that were denied', 'with parameters or values that were denied', 'with more values denied'],
  ),
  condition(
    'required_parameters',
    input(({ requiredParameters: names }) => (names?.length ? names : undefined), WITH_PARAMETERS),
    (a, b) => isSubset(b, a),
    ['without required parameters', 'with fewer required parameters', 'only with more required parameters'],
  ),
];

/** For two grants by the path's own rules. */
export const GRANT_LIMITS: readonly Comparison[] = [
  condition(
    'subscribe_event_types',
    input((rule) => rule.subscribeEventTypes ?? [], ['subscribe']),
    (a, b) => isCovered(a, b, (type) => matchesAny(b, type)),
    ['for all event types', 'for more event types', 'for fewer event types'],
  ),
  condition(
    'expiration',
    ({ rules = [] }, capability) =>
      rules.flatMap((rule) => (rule.only ? [] : lastExpiration(granting(rule, capability)))),
    (a, b) => a <= b,
    ['without expiration', 'until a later time', 'only until the rule expires', 'until an earlier time'],
  ),
];
