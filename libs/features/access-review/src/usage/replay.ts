import type { Access, Decision, Denial, Router } from '@coffer/core-api';
import { isGrant, needsSudo } from '@coffer/core-authorizer';
import type { CompiledAcl, Permission } from '@coffer/core-policies/analysis';
import { restrictsParameters } from '@coffer/core-policies/analysis';
import { OTHER_ADDRESSES } from '@coffer/feature-usage';
import type { UsageGroup } from '@coffer/feature-usage';
import { describeDecision } from '../predict.ts';
import { mayNeedSudo, withImplied } from './rule-use.ts';

/** Why a recorded request would, or might, fail after a change. */
export interface Regression {
  readonly decision: 'deny' | 'unknown';
  readonly reason: string;
}

type RouteFinder = Pick<Router, 'route'>;

const isByParameter = ({ cause }: Denial): boolean =>
  cause === 'required-parameter' || cause === 'parameter-not-allowed';

const conditionsOf = (decision: Decision): readonly string[] =>
  decision.effect === 'conditional'
    ? [...decision.mfaMethods, ...(decision.controlGroup?.factors ?? [])].map((one) => JSON.stringify(one))
    : [];

const hasSudo = (rules: readonly Permission[]): boolean => rules.every(({ capabilities }) => capabilities.has('sudo'));

const parameterRules = (rules: readonly Permission[]): string =>
  JSON.stringify(
    rules
      .filter(restrictsParameters)
      .map(({ allowedParameters = [], deniedParameters = [], requiredParameters }) => [
        [...allowedParameters],
        [...deniedParameters],
        requiredParameters,
      ]),
  );

const restrictsValues = ({ allowedParameters, deniedParameters }: Permission): boolean =>
  [...(allowedParameters ?? []), ...(deniedParameters ?? [])].some(([, values]) => values.length > 0);

function underRestrictions(before: CompiledAcl, after: CompiledAcl, access: Access): Regression | undefined {
  const then = before.decide({ ...access, only: 'restrictions' });
  const now = after.decide({ ...access, only: 'restrictions' });
  if (!isGrant(then) || (isGrant(now) && conditionsOf(now).every((one) => conditionsOf(then).includes(one))))
    return undefined;
  return { decision: isGrant(now) || isByParameter(now) ? 'unknown' : 'deny', reason: describeDecision(now) };
}

function compare(
  before: CompiledAcl,
  after: CompiledAcl,
  request: UsageGroup,
  router: RouteFinder,
): Regression | undefined {
  const { namespace, path, operation, parameters, wrapTtlSeconds } = request;
  const rulesOf = (acl: CompiledAcl): readonly Permission[] => acl.permissions(namespace, path, operation);
  const [had, has] = [rulesOf(before), rulesOf(after)];
  const declared = router.route(namespace, path)?.path;
  const data = Object.fromEntries((parameters ?? []).map((name) => [name, 'hidden']));
  const access = { namespace, path, operation, data, wrapTtlSeconds, sudo: declared && needsSudo(declared, operation) };
  const [then, now] = [before.decide(access), after.decide(access)];
  // A descendant namespace has granted it.
  if (then.effect === 'not-applicable' && !request.wasGranted) return underRestrictions(before, after, access);
  if (!isGrant(then) && !isByParameter(then)) return undefined;
  if (!isGrant(now) && now.cause === 'client-address' && request.client?.address === OTHER_ADDRESSES)
    return { decision: 'unknown', reason: 'the rule restricts addresses, and the client has too many to record' };
  if (!isGrant(now) && !isByParameter(now))
    return { decision: 'deny', reason: now.cause === 'no-rule' ? `no rule matches "${path}"` : now.reason };
  if (has.some(restrictsParameters) && parameterRules(has) !== parameterRules(had)) {
    if (!parameters || (parameters.length > 0 && has.some(restrictsValues)))
      return { decision: 'unknown', reason: 'the rule restricts parameters that are not recorded' };
    if (!isGrant(now)) return { decision: 'deny', reason: now.reason };
  }
  const passed = conditionsOf(before.decide({ ...access, anyInput: true }));
  if (conditionsOf(after.decide({ ...access, anyInput: true })).some((condition) => !passed.includes(condition)))
    return { decision: 'unknown', reason: 'the request would need another approval or MFA' };
  if (hasSudo(had) && !hasSudo(has) && mayNeedSudo(router.route(namespace, path), request))
    return { decision: 'unknown', reason: 'the request loses "sudo", which some parameters need' };
  return undefined;
}

/** Authorizes a recorded request again. @returns undefined unless the change makes a difference to it */
export function replay(
  before: CompiledAcl,
  after: CompiledAcl,
  group: UsageGroup,
  router: RouteFinder,
): Regression | undefined {
  const found = withImplied(group, router).flatMap((request) => compare(before, after, request, router) ?? []);
  return found.find(({ decision }) => decision === 'deny') ?? found[0];
}
