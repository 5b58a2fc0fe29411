/* What the rules for the other paths to an object say of a request. See `OtherPath`. */
import type { Access, Capability, Decision, Route, Router } from '@coffer/core-api';
import { isGrant } from '@coffer/core-authorizer';
import { foldName } from '@coffer/sdk';
import type { Fields, JsonObject, OtherPath } from '@coffer/sdk';
import { restrictedBy } from './combine.ts';
import { namesParameter } from './parameters.ts';
import { UNRESTRICTED, capabilityOf, decideByRules, restrictionsOf } from './rule-decision.ts';
import type { Permission } from './rule.ts';
import { specificity } from './specificity.ts';
import type { RoutedPath } from './specificity.ts';
import { TRACE, tracedAtOtherPath } from './trace.ts';
import type { TracedAccess } from './trace.ts';

/** A path in its one spelling, with all rules that match it, the most specific first. */
export interface MatchedPath {
  readonly path: string;
  readonly rules: readonly Permission[];
}

/** The rules of one caller in one namespace. */
export interface RuleLookup {
  readonly router: Pick<Router, 'route'>;
  match(access: Access): MatchedPath;
  /** Decides by the rules for the request's own path alone. */
  decide(access: Access): Decision;
}

type Place = MatchedPath & RoutedPath;

const NONE: readonly OtherPath[] = [];
const NO_DATA: JsonObject = {};

/** Returns the other paths that a route declares for a request, and those that were looked up for it. */
export function otherPathsOf(route: Route, access: TracedAccess): readonly OtherPath[] {
  const { operation, data = NO_DATA, storedPaths } = access;
  const declared = route.path?.otherPaths?.({ captures: route.captures, operation, data }) ?? NONE;
  const all = storedPaths ? [...declared, ...storedPaths] : declared;
  if (all.length === 0) return NONE;
  // Neither subscribing nor `sudo` is a way to reach the object.
  const isOperation = !access.eventType && access[TRACE] !== 'subscribe' && access[TRACE] !== 'sudo';
  return isOperation ? all.filter(({ onlyFor }) => onlyFor?.includes(operation) ?? true) : NONE;
}

export const pathInNamespace = ({ path }: OtherPath, { mount }: Route): string =>
  path.startsWith('/') ? path.slice(1) : mount.prefix + path;

/** Returns the restrictions that a request takes from other paths. A denial says from which. */
export function restrictionsOfOtherPaths(
  lookup: RuleLookup,
  access: Access,
  route: Route,
  others: readonly OtherPath[],
): readonly Decision[] {
  const matched = lookup.match(access);
  // A rule for other operations hides no restriction.
  const grantingAt = matched.rules.findIndex((rule) => grants(rule, capabilityOf(access.operation)));
  const own: Place = { path: matched.path, rules: grantingAt === -1 ? [] : matched.rules.slice(grantingAt), route };
  const restrictions: Decision[] = [];
  for (const other of others) {
    const path = pathInNamespace(other, route);
    const otherRoute = lookup.router.route(access.namespace, path);
    const request = requestAt(access, path, other, otherRoute);
    const place: Place = { ...lookup.match(request), route: otherRoute };
    if (place.path === own.path && request.operation === access.operation) continue;
    const decision =
      other.obeys === 'restrictions'
        ? lookup.decide({ ...request, only: access.only ?? 'restrictions' })
        : restrictionAt(place, own, request, other);
    if (decision)
      restrictions.push(isGrant(decision) ? tracedAtOtherPath(decision, request) : fromOtherPath(decision, place.path));
  }
  return restrictions;
}

const grants = ({ capabilities, elsewhere }: Permission, capability: Capability): boolean =>
  capabilities.has(capability) || (elsewhere?.has(capability) ?? false);

const fromOtherPath = (denial: Decision, otherPath: string): Decision => ({
  ...denial,
  otherPath,
  reason: `${denial.reason}, which also holds on the other paths to the same object`,
});

/** Returns the request as it would be sent to another path. */
function requestAt(access: TracedAccess, path: string, other: OtherPath, route: Route | undefined): TracedAccess {
  const { onlyParameters } = other;
  const wanted = other.operation ?? access.operation;
  const operation = wanted === 'create' && route?.path && !route.path.exists ? 'update' : wanted;
  const sent = Object.entries(access.data ?? NO_DATA);
  return {
    ...access,
    path,
    operation,
    data: Object.fromEntries(onlyParameters ? sent.filter(([name]) => onlyParameters.includes(name)) : sent),
    sudo: undefined,
    ...(access[TRACE] && { [TRACE]: capabilityOf(operation) }),
  };
}

/** The rules for another path that bear on a request. */
interface BearingRules {
  /** Those that do not match the request's own path, and that its own rule does not override. */
  readonly narrower: readonly Permission[];
  /** The request's own rule, if it matches the other path too. */
  readonly shared: Permission | undefined;
}

function bearingRules(place: Place, own: Place, { obeys }: OtherPath): BearingRules {
  const [ownRule] = own.rules;
  if (!ownRule) return { narrower: place.rules, shared: undefined };
  // A rule that matches both paths has had its turn on the request's own path, and so have all wider ones.
  const ownPaths = new Set(own.rules.map(({ path }) => foldName(path)));
  const matchesBoth = ({ path }: Permission): boolean => ownPaths.has(foldName(path));
  const unshared = rulesBefore(place.rules, matchesBoth);
  const shared = place.rules[unshared.length];
  if (shared && foldName(shared.path) === foldName(ownRule.path)) return { narrower: unshared, shared };
  const isOverridden = (rule: Permission): boolean =>
    obeys === 'conditions'
      ? ownRule.path === own.path
      : specificity(ownRule.path, own, place) >= specificity(rule.path, place, own);
  // An overridden rule still hides the wider ones, as it does on its own path.
  return { narrower: rulesBefore(unshared, isOverridden), shared: undefined };
}

function rulesBefore(rules: readonly Permission[], isEnd: (rule: Permission) => boolean): readonly Permission[] {
  const end = rules.findIndex(isEnd);
  return end === -1 ? rules : rules.slice(0, end);
}

/** @returns undefined if no rule for the other path bears on the request */
function restrictionAt(place: Place, own: Place, request: Access, other: OtherPath): Decision | undefined {
  const { narrower, shared } = bearingRules(place, own, other);
  const rules = narrower.map((rule) => (other.onlyParameters?.length === 0 ? withoutParameters(rule) : rule));
  const fields = (): Fields => fieldsOf(place.route);
  const isNamed = (name: string): boolean =>
    [...narrower, shared].some((rule) => rule && namesParameter(rule, name, fields()));
  const added = Object.entries(other.parameters ?? {}).filter(([name]) => isNamed(name));
  // The request's own rule has checked the parameters that were sent.
  if (shared) rules.push(added.length === 0 ? withoutParameters(shared) : shared);
  if (rules.length === 0) return undefined;

  const onlyConditions = other.obeys === 'conditions';
  const restricted: Access = {
    ...request,
    data: { ...request.data, ...Object.fromEntries(added) },
    only: onlyConditions ? 'conditions' : (request.only ?? 'restrictions'),
  };
  const [exception] = narrower;
  if (shared && exception && !onlyConditions && !request.only && isMeantAsException(exception, shared)) {
    // The author made an exception from the very rule that grants the request, so a missing capability counts too.
    const decision = decideByRules([exception], restricted, fields);
    if (decision.effect === 'not-applicable') return decision;
  }
  return restrictedBy(UNRESTRICTED, restrictionsOf(rules, restricted, fields), restricted);
}

function withoutParameters(rule: Permission): Permission {
  const { allowedParameters, deniedParameters, requiredParameters, everywhere, ...rest } = rule;
  void [allowedParameters, deniedParameters, requiredParameters];
  return everywhere ? { ...rest, everywhere: withoutParameters(everywhere) } : rest;
}

/**
 * Some narrower rules are only further grants: those of `default`, which every token has, and those that another policy
 * adds to an administrator's rule with `sudo`.
 */
function isMeantAsException(narrower: Permission, wide: Permission): boolean {
  const names = narrower.policies.map(({ name }) => name);
  if (names.every((name) => name === 'default')) return false;
  return !wide.capabilities.has('sudo') || wide.policies.some(({ name }) => names.includes(name));
}

/** What the parameters of a path are. Where anything may be sent it is kept as it is, whatever it is called. */
export function fieldsOf(route: Route | undefined): Fields {
  const declared = route?.path;
  return !declared || declared.arbitraryFields ? {} : declared.fields;
}
