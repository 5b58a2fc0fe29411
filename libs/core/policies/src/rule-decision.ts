/* What the rules of one namespace that match a path say of a request. */
import type { Access, Capability, Decision, Denial, Grant } from '@coffer/core-api';
import { deny, withConditions } from '@coffer/core-authorizer';
import { matchesAny } from '@coffer/glob';
import type { Fields, JsonObject, Operation } from '@coffer/sdk';
import { allControlGroups, approvalFor, tellsWritesApart } from './control-group.ts';
import { impliedFault, missingParameter, parameterFault, restrictsParameters } from './parameters.ts';
import type { PathRule, Permission } from './rule.ts';
import { TRACE, traced } from './trace.ts';
import type { TracedAccess } from './trace.ts';

/** The capability that an operation needs. */
export const capabilityOf = (operation: Operation): Capability =>
  operation === 'head' || operation === 'help' ? 'read' : operation;

const neededBy = ({ operation, eventType, [TRACE]: trace }: TracedAccess): Capability =>
  trace ?? (eventType ? 'subscribe' : capabilityOf(operation));

/** Those whose parameters say what is done, or to what; those of a read are in its query. */
const WITH_PARAMETERS: ReadonlySet<Operation> = new Set(['read', 'create', 'update', 'patch']);
const NO_RULE: Denial = { effect: 'not-applicable', cause: 'no-rule', reason: 'no rule matches the path' };

export const UNRESTRICTED: Grant = {
  effect: 'permit',
  sudo: false,
  root: false,
  grantingPolicies: [],
  reason: 'the request needs no capability',
};

/** @param rules all have to grant the request @param fields returns those of its path */
export function decideByRules(rules: readonly Permission[], access: Access, fields: () => Fields): Decision {
  const [first] = rules;
  if (!first) return NO_RULE;
  let lacking: Denial | undefined;
  for (const rule of rules) {
    const denial = capabilityDenial(rule, access) ?? inputDenial(rule, access, fields);
    if (!denial) continue;
    const explained = { ...denial, decidedBy: rulesOf([rule]) };
    if (denial.effect === 'deny') return traced(explained, [rule], access);
    lacking ??= explained;
  }
  if (lacking) return lacking;
  const grant = withConditionsOf(rules, access, {
    effect: 'permit',
    sudo: rules.every(({ capabilities }) => capabilities.has('sudo')),
    root: false,
    rulePath: first.path,
    grantingPolicies: first.policies,
    decidedBy: rulesOf(rules),
    reason: `granted by the rule for "${first.path}"`,
    onlyAs: onlyWrite(rules, access),
  });
  if (!access.sudo || grant.sudo) return traced(grant, rules, access);
  const effect = grant.effect === 'permit' ? 'not-applicable' : 'deny';
  return { effect, cause: 'sudo', reason: 'the path needs the capability "sudo"', decidedBy: grant.decidedBy };
}

/** Returns the written rules behind permissions. The usual case, a single permission, allocates nothing. */
function rulesOf(permissions: readonly Permission[]): Permission['decidedBy'] {
  const [first] = permissions;
  if (first && permissions.length === 1) return (first.everywhere ?? first).decidedBy;
  return [...new Set(permissions.flatMap((permission) => rulesOf([permission])))];
}

/**
 * For `Access.only`. A rule for other operations hides no restriction: its MFA holds, and the next rule is read too.
 *
 * @param matching the most specific first
 */
export function restrictionsOf(
  matching: readonly Permission[],
  access: Access,
  fields: () => Fields,
): readonly Decision[] {
  const found: Decision[] = [];
  for (const rule of matching) {
    const decision = decideByRules(rule.everywhere ? [rule, rule.everywhere] : [rule], access, fields);
    if (isFinal(decision, access)) return [...found, decision];
    const conditions = { mfaMethods: rule.requiredMfa ?? [], controlGroup: undefined };
    const grant = { ...UNRESTRICTED, decidedBy: rulesOf([rule]) };
    found.push(
      decision.effect === 'deny' ? withConditionsOf([rule], access, grant) : withConditions(grant, conditions),
    );
  }
  return found;
}

/** Whether less specific rules, and the rules of descendant namespaces, are irrelevant. */
export const isFinal = (decision: Decision, { only }: Access): boolean =>
  decision.effect === 'deny'
    ? only !== 'conditions' || decision.cause === 'client-address'
    : decision.effect !== 'not-applicable';

function capabilityDenial(rule: Permission, access: TracedAccess): Denial | undefined {
  const needed = neededBy(access);
  const { path, denied, capabilities } = rule;
  if (!denied && capabilities.has(needed)) return undefined;
  const { elsewhere } = rule.everywhere ?? rule;
  const reason = `the rule for "${path}" ${denied ? 'denies' : `does not grant ${needed}`}`;
  if (elsewhere?.has(needed)) return access[TRACE] && !denied ? undefined : deny('client-address', reason);
  if (denied) return deny('deny', reason);
  // A rule without any capability is written to forbid.
  const effect = capabilities.size > 0 || elsewhere?.size ? 'not-applicable' : 'deny';
  return { effect, cause: 'missing-capability', reason };
}

function inputDenial(rule: Permission, access: TracedAccess, fields: () => Fields): Denial | undefined {
  const { operation, data, wrapTtlSeconds: ttl, eventType } = access;
  if (access.anyInput || access[TRACE]) return undefined;
  const { path, minWrappingTtlSeconds: min = 0, maxWrappingTtlSeconds: max = 0 } = rule;
  if (max > 0 && (ttl ?? Infinity) > max) return wrappingDenial(path, `at most ${String(max)}`);
  if ((ttl ?? 0) < min) return wrappingDenial(path, `at least ${String(min)}`);
  if (eventType && !matchesAny(rule.subscribeEventTypes ?? [], eventType))
    return deny('parameter-not-allowed', `the rule for "${path}" does not list the event type`);
  if (eventType || !restrictsParameters(rule)) return undefined;
  if (access.unknownParameters) return deny('parameter-not-allowed', `the rule for "${path}" restricts parameters`);
  if (operation !== 'delete' && !WITH_PARAMETERS.has(operation)) return undefined;
  const sent =
    operation === 'delete' ? deleteOptions(rule, data ?? {}, fields()) : ([rule, data ?? {}, fields()] as const);
  const reason = parameterFault(...sent) ?? (access.implied && impliedFault(rule, access.implied));
  if (reason === undefined) return undefined;
  return deny(missingParameter(...sent) === undefined ? 'parameter-not-allowed' : 'required-parameter', reason);
}

/**
 * Vault applies no parameter rule to a delete, and stored rules for writes rely on that. So a delete is checked only
 * for `inQuery` fields that it alone uses, such as `purge`. `false` counts as not sent, unless the field is required.
 */
function deleteOptions(rule: Permission, data: JsonObject, fields: Fields): readonly [Permission, JsonObject, Fields] {
  const isOption = (name: string): boolean =>
    fields[name]?.inQuery === true && fields[name].usedBy?.join() === 'delete';
  const requiredParameters = rule.requiredParameters?.filter(isOption) ?? [];
  const sent = Object.entries(data).filter(
    ([name, value]) => isOption(name) && (requiredParameters.includes(name) || (value !== 'false' && value !== false)),
  );
  return [{ ...rule, requiredParameters }, Object.fromEntries(sent), fields];
}

/** Whether a rule has parameter constraints, and grants only lists and deletes that ignore them. */
export function hasIdleParameters(rule: PathRule): boolean {
  const { capabilities, path } = rule;
  if (!restrictsParameters(rule) || (capabilities.has('delete') && path.includes('sys/sync'))) return false;
  const grants = (operation: Operation): boolean => capabilities.has(capabilityOf(operation));
  return (['delete', 'list', 'scan'] as const).some(grants) && ![...WITH_PARAMETERS].some(grants);
}

const wrappingDenial = (path: string, limit: string): Denial =>
  deny('wrapping-time', `the rule for "${path}" requires response wrapping with a TTL of ${limit} s`);

function withConditionsOf(rules: readonly Permission[], access: Access, grant: Grant): Grant {
  if (!rules.some((rule) => rule.requiredMfa ?? (rule.everywhere ?? rule).controlGroup)) return grant;
  const group = allControlGroups(rules.flatMap((rule) => (rule.everywhere ?? rule).controlGroup ?? []));
  return withConditions(grant, {
    mfaMethods: rules.flatMap(({ requiredMfa = [] }) => requiredMfa),
    // An event shows a part of what a read returns.
    controlGroup: approvalFor(group, neededBy(access)) ?? approvalFor(group, capabilityOf(access.operation)),
  });
}

function onlyWrite(rules: readonly Permission[], { operation }: Access): Grant['onlyAs'] {
  if (operation !== 'create' && operation !== 'update') return undefined;
  const other = operation === 'create' ? 'update' : 'create';
  return rules.some((rule) => !rule.capabilities.has(other) || tellsWritesApart(rule.controlGroup))
    ? operation
    : undefined;
}
