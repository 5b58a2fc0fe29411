import type { Capability } from '@coffer/core-api';
import type { Operation } from '@coffer/sdk';

/** A generator of numbers that repeats itself for a seed (mulberry32). */
export function numbers(seed: number): (below: number) => number {
  let state = seed;
  return (below) => {
    state = (state + 0x6d2b79f5) | 0;
    let mixed = Math.imul(state ^ (state >>> 15), 1 | state);
    mixed = (mixed + Math.imul(mixed ^ (mixed >>> 7), 61 | mixed)) ^ mixed;
    return ((mixed ^ (mixed >>> 14)) >>> 0) % below;
  };
}

/*
 * The reference: rules as the documentation states them, tried one by one on regular expressions. It shares nothing
 * with the compiled form.
 */
export interface Plain {
  readonly path: string;
  readonly capabilities: readonly Capability[];
  readonly allowed?: Readonly<Record<string, readonly string[]>>;
  readonly denied?: Readonly<Record<string, readonly string[]>>;
  readonly required?: readonly string[];
  /** Seconds. */
  readonly minWrap?: number;
  readonly maxWrap?: number;
  /** It has ended. */
  readonly ended?: boolean;
  /** It is for clients elsewhere: it keeps its place and what it restricts, and grants nothing. */
  readonly elsewhere?: boolean;
}

/** What is sent beside operation and path. */
export interface PlainRequest {
  readonly parameters: Readonly<Record<string, string>>;
  /** Seconds; undefined: the answer is not wrapped. */
  readonly wrap: number | undefined;
}

function isPattern(path: string): boolean {
  return path.endsWith('*') || path.split('/').includes('+');
}

/** Patterns come again and again: to compile them takes most of the time. */
const compiled = new Map<string, RegExp>();

function matches(pattern: string, path: string): boolean {
  let known = compiled.get(pattern);
  if (!known) {
    const body = (pattern.endsWith('*') ? pattern.slice(0, -1) : pattern)
      .split('/')
      .map((part) => (part === '+' ? '[^/]*' : part.replaceAll(/[.+*?^${}()|[\]\\]/g, String.raw`\$&`)))
      .join('/');
    known = new RegExp(`^${body}${pattern.endsWith('*') ? '.*' : ''}$`, 's');
    compiled.set(pattern, known);
  }
  return known.test(path);
}

/** "P1 is lower priority if …", in the order of the documentation. */
function isLower(p1: string, p2: string): boolean {
  const first = (path: string): number => {
    const found = [path.search(/(?<=^|\/)\+(?=\/|\*?$)/), path.endsWith('*') ? path.length - 1 : -1].filter(
      (at) => at >= 0,
    );
    return found.length === 0 ? path.length : Math.min(...found);
  };
  const wildcards = (path: string): number =>
    path
      .replace(/\*$/, '')
      .split('/')
      .filter((part) => part === '+').length;
  if (first(p1) !== first(p2)) return first(p1) < first(p2);
  if (p1.endsWith('*') !== p2.endsWith('*')) return p1.endsWith('*');
  if (wildcards(p1) !== wildcards(p2)) return wildcards(p1) > wildcards(p2);
  if (p1.length !== p2.length) return p1.length < p2.length;
  return p1 < p2;
}

function bestPattern(rules: readonly Plain[], path: string): string | undefined {
  let best: string | undefined;
  for (const rule of rules)
    if (isPattern(rule.path) && matches(rule.path, path) && (best === undefined || isLower(best, rule.path)))
      best = rule.path;
  return best;
}

function grantedAt(rules: readonly Plain[], path: string | undefined): ReadonlySet<Capability> {
  const all = new Set(rules.filter((rule) => rule.path === path).flatMap((rule) => rule.capabilities));
  return all.has('deny') ? new Set<Capability>(['deny']) : all;
}

const valueFits = (value: string, listed: readonly string[]): boolean =>
  listed.length === 0 || listed.some((own) => (own.endsWith('*') ? value.startsWith(own.slice(0, -1)) : own === value));

/** Lists of one parameter add up over policies; an empty one stands for all values. */
function valuesOf(rules: readonly Plain[], kind: 'allowed' | 'denied', name: string): readonly string[] | undefined {
  const lists = rules.flatMap((rule) =>
    rule[kind] && Object.hasOwn(rule[kind], name) ? [rule[kind][name] ?? []] : [],
  );
  if (lists.length === 0) return undefined;
  return lists.some((list) => list.length === 0) ? [] : lists.flat();
}

/** "Required, denied, allowed", each over all rules of the path; a policy without the map does not lift another's. */
function parametersPass(rules: readonly Plain[], parameters: Readonly<Record<string, string>>): boolean {
  if (rules.some((rule) => rule.required?.some((name) => !Object.hasOwn(parameters, name)))) return false;
  const restricts = rules.some((rule) => rule.allowed && Object.keys(rule.allowed).length > 0);
  return Object.entries(parameters).every(([name, value]) => {
    const denied = valuesOf(rules, 'denied', name);
    if (valuesOf(rules, 'denied', '*') !== undefined || (denied && valueFits(value, denied))) return false;
    const allowed = valuesOf(rules, 'allowed', name) ?? valuesOf(rules, 'allowed', '*');
    return !restricts || (allowed !== undefined && valueFits(value, allowed));
  });
}

/** The smallest of each counts; 0 is none. */
function wrapPasses(rules: readonly Plain[], wrap: number | undefined): boolean {
  const mins = rules.flatMap(({ minWrap }) => (minWrap ? [minWrap] : []));
  const maxs = rules.flatMap(({ maxWrap }) => (maxWrap ? [maxWrap] : []));
  const [min, max] = [mins.length > 0 ? Math.min(...mins) : 0, maxs.length > 0 ? Math.min(...maxs) : 0];
  return (min === 0 || (wrap !== undefined && wrap >= min)) && (max === 0 || (wrap !== undefined && wrap <= max));
}

const JUDGED_BY_PARAMETERS: readonly Operation[] = ['read', 'create', 'update', 'patch'];

export function expected(
  written: readonly Plain[],
  operation: Operation,
  path: string,
  { parameters, wrap }: PlainRequest = { parameters: {}, wrap: undefined },
): boolean {
  const rules = written
    .filter((rule) => !rule.ended)
    .map((rule): Plain => (rule.elsewhere ? { ...rule, capabilities: [] } : rule));
  const exact = (candidate: string): string | undefined =>
    rules.find((rule) => !isPattern(rule.path) && rule.path === candidate)?.path;
  const grants = (candidate: string | undefined): boolean => {
    const own = rules.filter((rule) => rule.path === candidate);
    const passes = (some: readonly Plain[]): boolean =>
      wrapPasses(some, wrap) && (!JUDGED_BY_PARAMETERS.includes(operation) || parametersPass(some, parameters));
    // What a rule for clients elsewhere lists is allowed to these alone; what it forbids is forbidden to all.
    const here = own.filter((rule) => !rule.elsewhere);
    return grantedAt(rules, candidate).has(operation as Capability) && passes(own) && passes(here);
  };
  const asIs = exact(path) ?? bestPattern(rules, path);
  if (!path.endsWith('/')) return grants(asIs);
  const bare = path.slice(0, -1);
  if (operation !== 'list' && operation !== 'scan') {
    const other = exact(bare) ?? bestPattern(rules, bare);
    return grants(asIs) && (other === undefined || grants(other));
  }
  const named = [exact(path), exact(bare)].filter((one) => one !== undefined);
  const patterns = [bestPattern(rules, bare), bestPattern(rules, path)].filter((one) => one !== undefined);
  const candidates = named.length > 0 ? named : patterns;
  return !candidates.some((one) => grantedAt(rules, one).has('deny')) && grants(candidates[0]);
}

/** What random rules grant. */
export const SETS: readonly (readonly Capability[])[] = [
  ['deny'],
  ['read'],
  ['list'],
  ['read', 'list'],
  ['create', 'update'],
  ['delete', 'patch', 'scan', 'sudo'],
  [],
];
