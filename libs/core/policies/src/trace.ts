/* Lets a preview run the access decision for all requests with a capability at once. */
import type { Access, Acl, Capability, Decision } from '@coffer/core-api';
import type { Permission } from './rule.ts';

/** A symbol, so that no member of a request can set it. */
export const TRACE: unique symbol = Symbol('trace');

export interface TracedAccess extends Access {
  /** The capability to decide. Input and address constraints are then returned, not checked: it authorizes nothing. */
  readonly [TRACE]?: Capability;
}

/** A rule whose constraints hold, with the `only` under which it was read. */
export type TracedRule = Permission &
  Pick<Access, 'only'> & {
    /** Set for a rule of another path: the capability that it was read for, in place of the traced one. */
    readonly readFor?: Capability;
  };

/** With the rules whose constraints hold. */
export type TracedDecision = Decision & { readonly rules?: readonly TracedRule[] };

export const traced = (
  decision: Decision,
  rules: readonly Permission[],
  { [TRACE]: trace, only }: TracedAccess,
): TracedDecision => (trace ? { ...decision, rules: rules.map((rule) => ({ ...rule, only })) } : decision);

export const tracedFrom = (
  decision: Decision,
  all: readonly TracedDecision[],
  { [TRACE]: trace }: TracedAccess,
): TracedDecision => (trace ? { ...decision, rules: all.flatMap(({ rules = [] }) => rules) } : decision);

/** Marks the rules of a decision for another path. */
export const tracedAtOtherPath = (decision: TracedDecision, { [TRACE]: trace }: TracedAccess): TracedDecision =>
  trace && decision.rules
    ? { ...decision, rules: decision.rules.map((rule) => ({ ...rule, readFor: trace })) }
    : decision;

/** The decision for an operation, whatever its input and address. */
export function decideAll(acl: Acl, access: Access & { readonly operation: Capability }): TracedDecision {
  const all: TracedAccess = { [TRACE]: access.operation, ...access };
  return acl.decide(all);
}
