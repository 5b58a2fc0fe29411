import type { Router, UsageGroup } from '@coffer/core-api';
import { needsSudo } from '@coffer/core-authorizer';
import { NEEDED, capabilityFault, permissionsOf } from '../compiled-acl.ts';
import type { CompiledAcl } from '../compiled-acl.ts';
import { approvalFor } from '../control-group.ts';
import { restrictsParameters } from '../parameters.ts';
import type { Permission } from '../rule.ts';
import { mayNeedSudo, withImplied } from './rule-use.ts';

/** Why a recorded request would, or might, fail after a change. */
export interface Regression {
  readonly decision: 'deny' | 'unknown';
  readonly reason: string;
}

type RouteFinder = Pick<Router, 'route' | 'isLegacy'>;

/** Why the rules deny a request whatever its parameters are, if they do. */
function faultOf(rules: readonly Permission[], request: UsageGroup, router: RouteFinder): string | undefined {
  const { namespace, path, operation, wrapTtlSeconds } = request;
  if (rules.length === 0) return `no rule matches "${path}"`;
  const declared = router.route(namespace, path)?.path;
  const lacksSudo = declared && needsSudo(declared, operation) && !hasSudo(rules);
  const fault = rules.map((rule) => capabilityFault(rule, operation, wrapTtlSeconds)).find(Boolean);
  return fault ?? (lacksSudo ? 'the path needs the capability "sudo"' : undefined);
}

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

function compare(
  before: CompiledAcl,
  after: CompiledAcl,
  request: UsageGroup,
  router: RouteFinder,
): Regression | undefined {
  const { namespace, path, operation, parameters, wrapTtlSeconds } = request;
  const rulesOf = (acl: CompiledAcl): readonly Permission[] => permissionsOf(acl.deciding(namespace, path, operation));
  const [had, has] = [rulesOf(before), rulesOf(after)];
  if (faultOf(had, request, router) !== undefined) return undefined;
  const fault = faultOf(has, request, router);
  if (fault !== undefined) return { decision: 'deny', reason: fault };
  if (has.some(restrictsParameters) && parameterRules(has) !== parameterRules(had)) {
    if (!parameters || (parameters.length > 0 && has.some(restrictsValues)))
      return { decision: 'unknown', reason: 'the rule restricts parameters that the audit log does not show' };
    const data = Object.fromEntries(parameters.map((name) => [name, 'hidden']));
    const { allowed, reason } = after.decide(namespace, path, operation, data, wrapTtlSeconds);
    if (!allowed) return { decision: 'deny', reason };
  }
  const conditionsOf = (rules: readonly Permission[]): readonly string[] =>
    rules
      .flatMap(({ controlGroup, requiredMfa }) => [approvalFor(controlGroup, NEEDED[operation]), requiredMfa])
      .flatMap((condition) => (condition ? JSON.stringify(condition) : []));
  if (conditionsOf(has).some((condition) => !conditionsOf(had).includes(condition)))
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
