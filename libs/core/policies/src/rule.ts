import type { Capability, ControlGroup, RequiredMfa, RuleSource } from '@coffer/core-api';
import { allControlGroups } from './control-group.ts';
import { restrictsParameters } from './parameters.ts';

/** What a policy says of one path. Parameter names are in lower case; an empty list of values stands for all. */
export interface PathRule {
  /** Without a leading slash; a trailing `*` and `+` segments as written. */
  readonly path: string;
  /**
   * Of a deny whose path nobody can tell: all that it may stand for (see `Reach`), which is denied whatever other rules
   * grant.
   */
  readonly reach?: string;
  /** Set if a template value in its path is unusable: the rule then grants nothing, but still restricts. */
  readonly unusable?: {
    readonly why: string;
    /** The path in which the wildcards of values are text. */
    readonly escapedPath: string;
  };
  readonly capabilities: ReadonlySet<Capability>;
  readonly allowedParameters?: ReadonlyMap<string, readonly unknown[]>;
  /** See `StoredPolicy.allowsListItems`. */
  readonly comparesWholeLists?: true;
  readonly deniedParameters?: ReadonlyMap<string, readonly unknown[]>;
  readonly requiredParameters?: readonly string[];
  /** Types of events that `subscribe` is for, in which `*` stands for any text; it grants none that is not here. */
  readonly subscribeEventTypes?: readonly string[];
  readonly minWrappingTtlSeconds?: number;
  readonly maxWrappingTtlSeconds?: number;
  /** Milliseconds since 1970; from then on the rule says nothing. */
  readonly expiresMs?: number;
  /** The clients that it is for. For others it grants nothing, and no wider rule takes its place. */
  readonly clientCidrs?: readonly string[];
  /** What it grants to clients at other addresses. To this one it grants nothing, and its restrictions hold. */
  readonly elsewhere?: ReadonlySet<Capability>;
  /** Others who have to approve what is done. */
  readonly controlGroup?: ControlGroup;
  /** Names or IDs of MFA methods that each request must pass. Never empty. */
  readonly mfaMethods?: readonly string[];
  /** What the rule says that is not enforced as written, and what happens instead. */
  readonly warnings?: readonly string[];
  /** It only adds access: see `decideWithProjectGrants`. */
  readonly isProjectGrant?: true;
  /** Where the policy says it. */
  readonly line?: number;
}

/** All that a rule can name, in the order in which rules are written. */
export const CAPABILITIES: readonly Capability[] = [
  'create',
  'read',
  'update',
  'patch',
  'delete',
  'list',
  'scan',
  'subscribe',
  'recover',
  'sudo',
  'deny',
];

export const DENY: ReadonlySet<Capability> = new Set(['deny']);

/** Whether a rule is there to take rights away: one without capabilities hides what others grant, too. */
export const isDeny = ({ capabilities }: PathRule): boolean => capabilities.size === 0 || capabilities.has('deny');

/** Whether a rule has a condition that created tokens keep, even those of a role or `sudo`. */
export const isConditional = (rule: PathRule): boolean =>
  Boolean(rule.mfaMethods ?? rule.controlGroup ?? rule.clientCidrs);

/** Whether a rule denies, or has a condition or a constraint. */
export function isRestriction(rule: PathRule): boolean {
  const limitsWrapping = Boolean(rule.minWrappingTtlSeconds) || Boolean(rule.maxWrappingTtlSeconds);
  return isDeny(rule) || isConditional(rule) || limitsWrapping || restrictsParameters(rule);
}

/** A rule that is in force, with the policy that says it. Its path is whole: the policy's namespace is part of it. */
export interface PlacedRule {
  readonly policy: RuleSource;
  readonly rule: PathRule;
}

/** Rules for one path, of all policies of a caller added up. */
export interface Permission extends Omit<PathRule, 'expiresMs' | 'reach' | 'clientCidrs' | 'line' | 'mfaMethods'> {
  readonly denied: boolean;
  readonly policies: readonly RuleSource[];
  /** The rules that were added up. If any of them denies, only those that do. */
  readonly decidedBy: readonly PlacedRule[];
  /** Of all its rules, also those for clients elsewhere: no rule lifts the MFA of another. */
  readonly requiredMfa?: readonly RequiredMfa[];
  /**
   * The same with the rules for clients elsewhere, where there are any: its restrictions hold, too. So these rules
   * neither allow more by what they list, nor is anything lifted for who comes from elsewhere.
   */
  readonly everywhere?: Permission;
  /** For previews: the rules that were added up, if any of them expires or has CIDR blocks. */
  readonly sources?: readonly PathRule[];
}

/** What rules for one path say together, of which there is one at least. */
export function permissionOf(rules: readonly PlacedRule[]): Permission {
  const here = rules.filter(({ rule }) => !rule.elsewhere);
  const all = addedUp(rules);
  let permission = here.length === 0 || here.length === rules.length ? all : { ...addedUp(here), everywhere: all };
  if (rules.some(({ rule }) => rule.clientCidrs ?? rule.expiresMs))
    permission = { ...permission, sources: rules.map(({ rule }) => rule) };
  return rules.some(({ rule }) => rule.mfaMethods) ? { ...permission, requiredMfa: requiredMfaOf(rules) } : permission;
}

export function requiredMfaOf(rules: readonly PlacedRule[]): readonly RequiredMfa[] {
  const required = new Map<string, RequiredMfa>();
  for (const { policy, rule } of rules) {
    const namespace = { id: policy.namespaceId, path: policy.namespacePath ?? '' };
    for (const name of rule.mfaMethods ?? []) required.set(`${namespace.id}/${name}`, { namespace, name });
  }
  return [...required.values()];
}

/** Deny beats all, capabilities and parameters add up. Takes linear time: a policy may name one path very often. */
function addedUp(placed: readonly PlacedRule[]): Permission {
  const rules = placed.map(({ rule }) => rule);
  const policies = placed.map(({ policy }) => policy);
  const denied = rules.some(({ capabilities }) => capabilities.has('deny'));
  const [first, ...more] = rules;
  const path = first?.path ?? '';
  if (first && more.length === 0) {
    // Rules that end are left out when they do; what they add up to has no end of its own.
    const { expiresMs, reach, clientCidrs, line, ...lasting } = first;
    void [expiresMs, reach, clientCidrs, line];
    return { ...lasting, denied, policies, decidedBy: placed };
  }
  const controlGroup = allControlGroups(defined(rules.map((rule) => rule.controlGroup)));
  const elsewhere = new Set(rules.flatMap((rule) => [...(rule.elsewhere ?? [])]));
  // Also beside a deny: a child token may lack that, and keeps these.
  const conditions = { ...(controlGroup && { controlGroup }), ...(elsewhere.size > 0 && { elsewhere }) };
  if (denied) {
    const decidedBy = placed.filter(({ rule }) => rule.capabilities.has('deny'));
    return { path, capabilities: DENY, denied, policies, decidedBy, ...conditions };
  }
  // As in Vault, the smallest of each counts, and 0 is no limit.
  const min = defined(rules.map((rule) => rule.minWrappingTtlSeconds || undefined)).reduce(smaller, undefined);
  const max = defined(rules.map((rule) => rule.maxWrappingTtlSeconds || undefined)).reduce(smaller, undefined);
  const allowed = merged(defined(rules.map((rule) => rule.allowedParameters)));
  const deniedParameters = merged(defined(rules.map((rule) => rule.deniedParameters)));
  const required = new Set(rules.flatMap(({ requiredParameters = [] }) => requiredParameters));
  const eventTypes = new Set(rules.flatMap(({ subscribeEventTypes = [] }) => subscribeEventTypes));
  return {
    path,
    capabilities: new Set(rules.flatMap(({ capabilities }) => [...capabilities])),
    denied,
    policies,
    decidedBy: placed,
    ...(min === undefined ? {} : { minWrappingTtlSeconds: min }),
    ...(max === undefined ? {} : { maxWrappingTtlSeconds: max }),
    ...(allowed ? { allowedParameters: allowed } : {}),
    ...(deniedParameters ? { deniedParameters } : {}),
    ...(required.size > 0 ? { requiredParameters: [...required] } : {}),
    ...(eventTypes.size > 0 ? { subscribeEventTypes: [...eventTypes] } : {}),
    ...(rules.some((rule) => rule.comparesWholeLists) && { comparesWholeLists: true }),
    ...conditions,
  };
}

const defined = <T>(values: readonly (T | undefined)[]): readonly T[] => values.filter((value) => value !== undefined);

const smaller = (a: number | undefined, b: number): number => (a === undefined ? b : Math.min(a, b));

type Parameters = ReadonlyMap<string, readonly unknown[]>;

/** Values add up; "all values" of any wins. A policy without the map does not lift another's. */
function merged(maps: readonly Parameters[]): Parameters | undefined {
  const [first, ...more] = maps;
  if (more.length === 0) return first;
  const all = new Map<string, unknown[]>();
  for (const [name, values] of maps.flatMap((map) => [...map])) {
    const before = all.get(name);
    if (!before) all.set(name, [...values]);
    else if (before.length === 0 || values.length === 0) before.length = 0;
    else for (const value of values) before.push(value);
  }
  return all;
}
