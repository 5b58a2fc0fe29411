/*
 * Only the most specific rule for a path applies, across all policies of a token. So taking a capability from a rule is
 * safe, but removing a rule may expose a wider one, and adding a narrow one may hide a deny.
 */
import type { Capability } from '@coffer/core-api';
import { approvalFor, isDeny, isTemplated, outranks, rankOf, restricts } from '@coffer/core-policies/analysis';
import type { PathRule } from '@coffer/core-policies/analysis';
import { loopShare, onceForEach, withoutEndSlashes } from '@coffer/kernel';
import { foldName } from '@coffer/sdk';
import type { RuleUse } from './rule-use.ts';

/** What a proposal makes of one rule. */
export interface Narrowed {
  readonly action: 'keep' | 'narrow' | 'remove';
  readonly rules: readonly PathRule[];
  /** Why it is not narrowed further. */
  readonly note?: string;
}

export interface Narrowing {
  /** The rules of all other policies that a token could have. */
  readonly others: readonly PathRule[];
  /** Replace wildcards by the paths that were used. */
  readonly exactPaths: boolean;
  /** Some requests cannot be attributed, as when the entity that filled a template is gone. */
  readonly keepsTemplates: boolean;
  /** Tokens that lack the policy keep its approvals, because its holders created them. */
  readonly bindsCreatedTokens: boolean;
  readonly signal?: AbortSignal;
}

/** Detailed lists and events obey an approval for these, whichever rule lets the caller ask. */
const SHOWING: ReadonlySet<Capability> = new Set(['read', 'list', 'scan']);
const EXPOSES = 'removing it could expose a rule that grants more';
const WILDCARD = /[*+]|\{\{/;
const isPattern = ({ path }: PathRule): boolean => WILDCARD.test(path);
/** The stem is what all paths of a rule begin with, in any spelling. */
const parsedPathOf = onceForEach(({ path }: PathRule) => ({
  stem: withoutEndSlashes(foldName(path.split(WILDCARD, 1).join())),
}));

/** Errs towards true. */
function mayOverlap(one: PathRule, other: PathRule): boolean {
  const [a, b] = [parsedPathOf(one).stem, parsedPathOf(other).stem];
  return a === b || (a.startsWith(b) && isPattern(other)) || (b.startsWith(a) && isPattern(one));
}

const grantsAll = (rule: PathRule, { capabilities }: PathRule): boolean =>
  [...capabilities].every((capability) => rule.capabilities.has(capability));

/** Of two rules that overlap. */
const mayMerge = (one: PathRule, other: PathRule): boolean =>
  isTemplated(one) ||
  isTemplated(other) ||
  withoutEndSlashes(foldName(one.path)) === withoutEndSlashes(foldName(other.path));

/** Whether an overlapping rule could grant more once this one is gone. */
function mayExpose(rule: PathRule, other: PathRule): boolean {
  if (isDeny(other) || grantsAll(rule, other)) return false;
  if (isTemplated(rule)) return true;
  const alwaysWins = !isPattern(other) && !other.path.endsWith('/') && !rule.path.endsWith('/');
  return !alwaysWins && other.path !== rule.path;
}

/** Whether a new exact rule could grant what another rule has withheld so far. */
function mayOverride(exact: PathRule, pattern: PathRule, other: PathRule): boolean {
  if (!mayOverlap(exact, other) || (!restricts(other) && grantsAll(other, exact))) return false;
  // A path with a trailing slash is also looked up without it, whatever the ranks.
  if (exact.path.endsWith('/') || !other.path.endsWith('*') || other.reach !== undefined) return true;
  const rank = ({ path }: PathRule): ReturnType<typeof rankOf> => rankOf(foldName(path));
  return mayMerge(pattern, other) || !outranks(rank(pattern), rank(other));
}

/** A factor may control only what its rule grants. One that is left without a capability is dropped. */
function limitedTo({ controlGroup, ...rule }: PathRule, needed: ReadonlySet<Capability>): PathRule {
  const capabilities = new Set([...rule.capabilities].filter((capability) => needed.has(capability)));
  const factors = (controlGroup?.factors ?? [])
    .map((factor) => {
      const controlled = factor.capabilities?.filter((capability) => needed.has(capability));
      return controlled ? { ...factor, capabilities: controlled } : factor;
    })
    .filter((factor) => factor.capabilities?.length !== 0);
  return { ...rule, capabilities, ...(factors.length > 0 && { controlGroup: { ...controlGroup, factors } }) };
}

/** Whether a rule has a condition besides an approval. */
function hasOtherConditions({ controlGroup, ...rest }: PathRule): boolean {
  void controlGroup;
  return restricts(rest);
}

/** The approvals that a rule demands for a capability, each as a text. */
const approvalsOf = ({ controlGroup }: PathRule, capability: Capability): readonly string[] =>
  approvalFor(controlGroup, capability)?.factors.map((factor) =>
    JSON.stringify({ ...factor, capabilities: undefined, ttlSeconds: controlGroup?.ttlSeconds }),
  ) ?? [];

/**
 * The capabilities that a rule must keep for the sake of its approval. A factor with `controlled_capabilities` also
 * holds what other rules for the path grant, and loses that with the capability.
 */
function heldForOthers(rule: PathRule, merging: readonly PathRule[], narrowing: Narrowing): readonly Capability[] {
  const controlled = rule.controlGroup?.factors.flatMap(({ capabilities = [] }) => capabilities) ?? [];
  const wouldBeFreed = (other: PathRule, capability: Capability): boolean => {
    // A rule of the same policy may lose its own approval in this proposal.
    const isLasting = narrowing.others.includes(other) && other.path === rule.path && !isTemplated(other);
    const own = isLasting ? approvalsOf(other, capability) : [];
    return other.capabilities.has(capability) && !approvalsOf(rule, capability).every((one) => own.includes(one));
  };
  return controlled.filter(
    (capability) =>
      narrowing.bindsCreatedTokens ||
      SHOWING.has(capability) ||
      merging.some((other) => wouldBeFreed(other, capability)),
  );
}

/** For a rule on whose path an approval is needed. */
function narrowApproved({ rule, needed }: RuleUse, nearby: readonly PathRule[], narrowing: Narrowing): Narrowed {
  const merging = nearby.filter((other) => mayMerge(rule, other));
  const held = heldForOthers(rule, merging, narrowing).filter((capability) => !needed.has(capability));
  const trimmed = limitedTo(rule, new Set([...needed, ...held]));
  const note = held.length > 0 && { note: 'its approval also holds for what other rules or tokens allow' };
  if (trimmed.capabilities.size > 0)
    return { action: grantsAll(trimmed, rule) ? 'keep' : 'narrow', rules: [trimmed], ...note };
  const holdsAll = rule.controlGroup?.factors.some(({ capabilities }) => capabilities === undefined) === true;
  const isNeeded = holdsAll && (narrowing.bindsCreatedTokens || nearby.some((other) => !isDeny(other)));
  if (!isNeeded && !nearby.some((other) => mayExpose(rule, other))) return { action: 'remove', rules: [] };
  if (isTemplated(rule)) return { action: 'keep', rules: [rule], note: EXPOSES };
  return { action: 'narrow', rules: [trimmed], note: isNeeded ? 'its approval also holds for other rules' : EXPOSES };
}

/** Undefined where that is not safe, or the paths are too many. */
function exactRules({ rule, paths }: RuleUse, nearby: readonly PathRule[]): readonly PathRule[] | undefined {
  if (!paths || isTemplated(rule)) return undefined;
  const rules = [...paths]
    .sort(([a], [b]) => (a < b ? -1 : 1))
    .map(([path, needed]) => ({ ...limitedTo(rule, needed), path }));
  const isUnsafe = (exact: PathRule): boolean =>
    isPattern(exact) || /^\/|\}\}/.test(exact.path) || nearby.some((other) => mayOverride(exact, rule, other));
  return rules.some(isUnsafe) ? undefined : rules;
}

function narrowRule(use: RuleUse, nearby: readonly PathRule[], narrowing: Narrowing): Narrowed {
  const { exactPaths, keepsTemplates } = narrowing;
  const { rule, needed } = use;
  const keep = (note: string): Narrowed => ({ action: 'keep', rules: [rule], note });
  if (isDeny(rule)) return keep('it denies access');
  // Detailed lists obey the conditions on a capability only while a rule has that capability.
  const onPath = [rule, ...nearby.filter((other) => mayMerge(rule, other) && !isDeny(other))];
  if (onPath.some(hasOtherConditions)) return keep('its path has conditions: review it manually');
  if (keepsTemplates && isTemplated(rule)) return keep('requests that match no rule today may have used its template');
  if (onPath.some(({ controlGroup }) => controlGroup)) return narrowApproved(use, nearby, narrowing);
  const trimmed = limitedTo(rule, needed);
  const isUnused = trimmed.capabilities.size === 0;
  const wantsExact = exactPaths && isPattern(rule);
  const exact = isUnused ? [] : wantsExact ? exactRules(use, nearby) : undefined;
  if (!exact) {
    const note = wantsExact && { note: 'its paths are too many or vary, or exact rules could override another rule' };
    return { action: grantsAll(trimmed, rule) ? 'keep' : 'narrow', rules: [trimmed], ...note };
  }
  if (!nearby.some((other) => mayExpose(rule, other))) return { action: isUnused ? 'remove' : 'narrow', rules: exact };
  const note = EXPOSES;
  // Without capabilities, a template that cannot be filled denies all that it could stand for.
  if (isTemplated(rule)) return keep(note);
  return { action: 'narrow', rules: [...exact, limitedTo(rule, new Set())], note };
}

/** For each rule of a policy, rules that grant no more than it, alone or with any selection of the other policies. */
export async function narrowRules(
  uses: readonly RuleUse[],
  narrowing: Narrowing,
): Promise<readonly (RuleUse & Narrowed)[]> {
  const all = [...uses.map(({ rule }) => rule), ...narrowing.others];
  const narrowed: (RuleUse & Narrowed)[] = [];
  for (const use of uses) {
    narrowing.signal?.throwIfAborted();
    const nearby: PathRule[] = [];
    for (const other of all) {
      const turn = loopShare();
      if (turn) await turn;
      if (other !== use.rule && mayOverlap(use.rule, other)) nearby.push(other);
    }
    narrowed.push({ ...use, ...narrowRule(use, nearby, narrowing) });
  }
  return narrowed;
}
