/* Finds requests that get around a rule's protection, by asking the access decision at example paths. */
import { isGrant } from '@coffer/core-authorizer';
import { loopShare } from '@coffer/kernel';
import type { Clock } from '@coffer/kernel';
import { ROOT_NAMESPACE } from '@coffer/sdk';
import { CompiledAcl } from '../compiled-acl.ts';
import type { NameRouter } from '../compiled-acl.ts';
import type { ParsedPolicy } from '../parse-policy.ts';
import { isConditional, isDeny } from '../rule.ts';
import type { PathRule } from '../rule.ts';
import { hasSegmentWildcards } from '../segment-rule.ts';
import { samplePath } from '../sample-path.ts';
import { decideAll } from '../trace.ts';
import type { TracedDecision } from '../trace.ts';
import { WRITES, kv2Secret, writesAt } from './write-ways.ts';
import type { RouteOf, Write } from './write-ways.ts';

type NamedRule = PathRule & { readonly policy: string };
type Request = { readonly path: string; readonly operation: Write | 'read' };

/** `grant` allows what `guard` was written to restrict. */
export interface Gap {
  readonly guard: NamedRule;
  readonly grant: NamedRule;
  /** About `guard`, with the remedy. It names no path, because a path can be a secret's name. */
  readonly text: string;
}

interface Protection {
  readonly name: string;
  readonly isIn: (rule: PathRule) => unknown;
  readonly holds: (decision: TracedDecision) => unknown;
}

const APPROVAL_AND_MFA: readonly Protection[] = [
  { name: 'approval', isIn: (rule) => rule.controlGroup, holds: (d) => d.effect === 'conditional' && d.controlGroup },
  { name: 'MFA', isIn: (rule) => rule.mfaMethods, holds: (d) => d.effect === 'conditional' && d.mfaMethods[0] },
];
const wraps = (rule: PathRule): boolean => Boolean(rule.minWrappingTtlSeconds || rule.maxWrappingTtlSeconds);
const PROTECTIONS: readonly Protection[] = [
  ...APPROVAL_AND_MFA,
  { name: 'the denial', isIn: isDeny, holds: ({ effect }) => effect === 'deny' },
  {
    name: 'the CIDR limit',
    isIn: (rule) => rule.clientCidrs,
    holds: (d) => d.rules?.some((one) => one.elsewhere ?? one.everywhere),
  },
  { name: 'wrapping', isIn: wraps, holds: ({ rules }) => rules?.some(wraps) },
];

export const isGuard = (rule: PathRule): boolean => isConditional(rule) || isDeny(rule) || wraps(rule);

/** Rules, factors and example paths. Each decision can take time for all of them. */
const SIZE_MAX = 3000;
const PAIRS_MAX = 50_000;
/** Beside a protected `*`, tokens and approvals work only with unprotected rules for these. */
const EXEMPT = /^(?:sys\/(?:control-group|wrapping)\/|auth\/token\/\w+-self$|cubbyhole\/)/;

const sizeOf = ({ path, controlGroup, mfaMethods }: PathRule): number =>
  Math.ceil(path.length / 200) + (controlGroup?.factors.length ?? 0) + (mfaMethods?.length ?? 0);

/** @returns undefined if the policies are too large to be checked */
export async function findGaps(
  policies: readonly Pick<ParsedPolicy, 'name' | 'rules'>[],
  routeOf: RouteOf,
  clock: Clock,
): Promise<readonly Gap[] | undefined> {
  const all = policies.flatMap(({ rules }) => rules);
  if (!all.some(isGuard)) return [];
  const pairs = all.length * all.filter(({ path }) => hasSegmentWildcards(path)).length;
  if (pairs > PAIRS_MAX || all.reduce((sum, rule) => sum + sizeOf(rule), 0) > SIZE_MAX) return undefined;
  const rules = policies.flatMap(({ name, rules: own }) => own.map((rule) => ({ policy: name, ...rule })));
  const finder = new GapFinder(
    rules.filter(({ expiresMs = Infinity }) => expiresMs > clock.nowMs()),
    routeOf,
    clock,
  );
  await finder.checkParents();
  for (const protection of APPROVAL_AND_MFA) if (!(await finder.checkWrites(protection))) return undefined;
  return finder.gaps();
}

class GapFinder {
  readonly #rules: readonly NamedRule[];
  readonly #byPath: ReadonlyMap<string | undefined, readonly NamedRule[]>;
  readonly #routeOf: RouteOf;
  readonly #acl: CompiledAcl;
  readonly #found = new Map<string, Gap & { readonly names: Set<string> }>();

  constructor(rules: readonly NamedRule[], routeOf: RouteOf, clock: Clock) {
    this.#rules = rules;
    this.#byPath = Map.groupBy(rules, ({ path }) => path);
    this.#routeOf = routeOf;
    const router: NameRouter = { route: (_, path) => routeOf(path), foldsNames: () => false };
    this.#acl = new CompiledAcl([{ name: '', namespaceId: '', namespacePath: '', rules }], clock, router);
  }

  gaps(): readonly Gap[] {
    return [...this.#found.values()].map(({ guard, grant, names, text }) => {
      const where = `line ${String(grant.line)}${grant.policy === guard.policy ? '' : ` of policy "${grant.policy}"`}`;
      return { guard, grant, text: `${where} grants ${[...names].join(', ')} ${text}` };
    });
  }

  /** `X/*` does not match `X`. A rule that is written for `X` itself shows that the author knows this. */
  async checkParents(): Promise<void> {
    for (const guard of this.#rules.filter((rule) => isGuard(rule) && rule.path.endsWith('/*'))) {
      await loopShare();
      const parent = guard.path.slice(0, -'/*'.length);
      const path = this.#example(parent);
      const child = samplePath(`${path}/*`);
      if (this.#byPath.has(parent) || !this.#areAlike(path, child)) continue;
      const remedy = 'on the path itself, which "/*" does not match: repeat this rule without "/*"';
      this.#expectSame(guard, child, path, remedy);
    }
  }

  /** Expects at `path` the protections that the guard gives `guarded`. */
  #expectSame(guard: NamedRule, guarded: string, path: string, remedy: string): void {
    for (const protection of PROTECTIONS.filter(({ isIn }) => isIn(guard)))
      for (const operation of ['read', ...WRITES] as const)
        if (protection.holds(decideAll(this.#acl, { namespace: ROOT_NAMESPACE, path: guarded, operation })))
          this.#expect(protection, guard, { path, operation }, () => ` ${remedy}`);
  }

  /** Compares what the protecting rules alone would ask with what all rules do. @returns whether it was complete */
  async checkWrites(protection: Protection): Promise<boolean> {
    const guards = this.#rules.filter(protection.isIn);
    if (guards.length === 0) return true;
    const intended = this.#acl.withPolicies([{ name: '', namespaceId: '', namespacePath: '', rules: guards }], '');
    const writing = this.#rules.filter(
      (rule) => WRITES.some((one) => rule.capabilities.has(one)) && (rule.policy !== 'default' || isGuard(rule)),
    );
    const patterns = new Set(writing.map(({ path }) => path));
    for (const { path } of guards.filter((rule) => hasSegmentWildcards(rule.path))) {
      await loopShare();
      for (const other of writing) patterns.add(overlap(path, other.path));
    }
    if (patterns.size > SIZE_MAX) return false;
    for (const pattern of patterns) {
      await loopShare();
      const path = this.#example(pattern);
      const writes = EXEMPT.test(path) ? [] : writesAt(path, this.#routeOf(path));
      const guarded = new Map<Write, NamedRule | undefined>();
      for (const operation of writes) {
        const decision = decideAll(intended, { namespace: ROOT_NAMESPACE, path, operation });
        if (isGrant(decision) && protection.holds(decision))
          guarded.set(operation, this.#byPath.get(decision.rulePath)?.find(protection.isIn));
      }
      for (const operation of writes) {
        // A condition on deleting alone implies none for the other writes.
        const source = [...guarded.keys()].find((one) => one === operation || one !== 'delete');
        const guard = source && guarded.get(source);
        if (guard) this.#expect(protection, guard, { path, operation }, (grant) => writeRemedy(guard, grant));
      }
    }
    return true;
  }

  #expect(protection: Protection, guard: NamedRule, request: Request, remedy: (grant: NamedRule) => string): void {
    const { path, operation } = request;
    const decision = decideAll(this.#acl, { namespace: ROOT_NAMESPACE, path, operation });
    if (!isGrant(decision) || protection.holds(decision)) return;
    const grant = this.#byPath.get(decision.rulePath)?.find(({ capabilities }) => capabilities.has(operation));
    if (!grant) return;
    const text = `without ${protection.name}${remedy(grant)}`;
    const key = JSON.stringify([guard.policy, guard.path, grant.policy, grant.path, text]);
    this.#found.set(key, {
      guard,
      grant,
      text,
      names: (this.#found.get(key)?.names ?? new Set<string>()).add(operation),
    });
  }

  /** In KV version 2, `MOUNT/+/NAME` is the usual way to cover all paths of a secret. */
  #example(pattern: string): string {
    const data = samplePath(pattern.replace('/+/', '/data/'));
    const isSection = pattern.startsWith(`${kv2Secret(data, this.#routeOf(data))?.mount ?? ''}+/`);
    return isSection ? data : samplePath(pattern);
  }

  /** Whether both name the same kind of object, unlike `sys/mounts` and `sys/mounts/kv`. */
  #areAlike(path: string, child: string): boolean {
    const route = this.#routeOf(path);
    if (!route) return kv2Secret(path, route) !== undefined;
    const isObject = !route.path?.hidden && Object.values(route.captures).some((value) => value !== '');
    return isObject && route.path === this.#routeOf(child)?.path;
  }
}

const writeRemedy = (guard: PathRule, grant: PathRule): string =>
  guard.path === grant.path
    ? ': add that to controlled_capabilities, or do not grant it'
    : ': repeat the condition in a rule that decides these requests, or do not grant them';

/** A pattern whose `+` segments are filled in from another one, where the two can match the same path. */
function overlap(pattern: string, other: string): string {
  const theirs = other.split('/');
  return pattern
    .split('/')
    .map((part, index) => (part === '+' && theirs[index]?.replace(/\*$/, '')) || part)
    .join('/');
}
