import type { Capability, Grant } from '@coffer/core-api';
import type { Permission, TracedDecision } from '@coffer/core-policies/analysis';
import { isoTime } from '@coffer/kernel';
import { WITH_PARAMETERS, granting, lastExpiration } from '../trial/conditions.ts';
import type { Client } from './client.ts';
import type { RowCondition } from './review-schema.ts';

export type Condition = readonly [type: RowCondition['type'], description: string];

/** Names no value of a parameter: it can be a secret. */
function* inputConditions(rule: Permission, capability: Capability): Iterable<Condition> {
  const { minWrappingTtlSeconds: min, maxWrappingTtlSeconds: max } = rule;
  if (min) yield ['wrapping', `wrapped for at least ${String(min)} s`];
  if (max) yield ['wrapping', `wrapped for at most ${String(max)} s`];
  if (capability === 'subscribe')
    yield ['parameters', `event types: ${rule.subscribeEventTypes?.join(', ') ?? 'none'}`];
  if (!WITH_PARAMETERS.includes(capability)) return;
  const lists = {
    allowed: [...(rule.allowedParameters?.keys() ?? [])],
    denied: [...(rule.deniedParameters?.keys() ?? [])],
    required: rule.requiredParameters ?? [],
  };
  for (const [list, names] of Object.entries(lists))
    if (names.length > 0) yield ['parameters', `${list}_parameters: ${names.join(', ')}`];
}

export function* ruleConditions(
  grant: Grant,
  { rules = [] }: TracedDecision,
  capability: Capability,
): Iterable<Condition> {
  if (grant.effect === 'conditional') {
    for (const { name } of grant.mfaMethods) yield ['mfa', `MFA by ${name}`];
    for (const { approvals, groupNames, groupIds } of grant.controlGroup?.factors ?? [])
      yield ['approval', `approval by ${String(approvals)} of ${[...groupNames, ...groupIds].join(', ')}`];
  }
  for (const rule of rules) {
    const sources = granting(rule, capability);
    if (sources.length > 0 && sources.every(({ clientCidrs }) => clientCidrs))
      yield ['cidr', `only from ${sources.flatMap(({ clientCidrs = [] }) => clientCidrs).join(', ')}`];
    if (rule.only !== 'conditions') yield* inputConditions(rule, capability);
    if (!rule.only) for (const ms of lastExpiration(sources)) yield ['expiry', `the rule expires at ${isoTime(ms)}`];
  }
}

export function* clientConditions({ type, token, tokens, precondition }: Client): Iterable<Condition> {
  if (precondition) yield ['login', precondition];
  if (token.boundCidrs.length > 0) yield ['cidr', `the token is bound to ${token.boundCidrs.join(', ')}`];
  if (type !== 'token') return;
  const lastMs = tokens.reduce((ms, { expiresMs }) => Math.max(ms, expiresMs || Infinity), 0);
  if (lastMs < Infinity) yield ['expiry', `the last token expires at ${isoTime(lastMs)}, unless it is renewed`];
}
