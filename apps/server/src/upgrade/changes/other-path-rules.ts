/* Finds the rules that begin to restrict another path to their object. Any policies may be on one token. */
import { hasConditions, restricts } from '../affected-rules.ts';
import type { Affected } from '../affected-rules.ts';
import { intersect, tableOf } from '../policy-index.ts';
import type { IndexedRule, PolicyIndex } from '../policy-index.ts';
import { pathPairsOf } from './path-pairs.ts';
import type { PathPair } from './path-pairs.ts';

/** A `Request.path` below its mount. The mount's own path may contain any word. */
class ObjectPath {
  /** What precedes the object's name. */
  readonly #before: string;
  readonly #after: string;
  readonly #wildcard: '' | '+' | '*';

  constructor(prefix: string, template: string) {
    const [before = '', placeholder, after = ''] = template.split(/(NAME|PATH)/);
    this.#before = prefix + before;
    this.#after = after;
    this.#wildcard = placeholder === undefined ? '' : placeholder === 'NAME' ? '+' : '*';
  }

  /** Returns the pattern for a name, which may be a pattern itself. Without a name, it matches all objects. */
  patternFor(name: string = this.#wildcard): string {
    return this.#wildcard === '' ? this.#before : this.#before + name + this.#after;
  }

  /** @param pattern must lie within `patternFor()` */
  nameIn(pattern: string): string | undefined {
    if (this.#wildcard === '') return undefined;
    const start = this.#before.split('/').length - 1;
    const end = this.#wildcard === '+' ? start + 1 : undefined;
    return pattern.split('/').slice(start, end).join('/');
  }

  /** Returns how many characters of the object's name a rule spells out. */
  specificityOf(rule: IndexedRule): number {
    if (this.#wildcard === '' && !this.#before.endsWith('+')) return 0;
    if (rule.prefix === rule.path) return Number.POSITIVE_INFINITY;
    return Math.max(0, rule.prefix.length - this.#before.length);
  }
}

/** A rule that grants a request, and a rule for the other path whose rules that request obeys. */
interface Overlap {
  readonly grant: IndexedRule;
  readonly rule: IndexedRule;
  readonly grantCoversBoth: boolean;
  readonly ruleCoversBoth: boolean;
  readonly isRuleNarrower: boolean;
}

/** Whether a grant decides a path on a token that also has the policy of another rule. */
function decides(grant: IndexedRule, other: IndexedRule, path: string): boolean {
  const ofOtherPolicy = other.policy.table.find(path, false);
  if (!ofOtherPolicy) return true;
  const deciding = tableOf([ofOtherPolicy, grant]).find(path, false);
  return deciding?.path === grant.path && !deciding.denied;
}

function* overlapsOf(index: PolicyIndex, prefix: string, pair: PathPair): Iterable<Overlap> {
  const sent = new ObjectPath(prefix, pair.sent.path);
  const obeyed = new ObjectPath(prefix, pair.obeyed.path);
  for (const { rule: grant, path: granted } of index.granting(sent.patternFor(), pair.sent.capability))
    for (const { rule, path: obeyedPath } of index.matching(obeyed.patternFor(sent.nameIn(granted)))) {
      const sentPath = intersect(granted, sent.patternFor(obeyed.nameIn(obeyedPath)));
      if (sentPath === undefined || !decides(grant, rule, sentPath) || !decides(grant, grant, sentPath)) continue;
      yield {
        grant,
        rule,
        grantCoversBoth: matches(grant, obeyedPath),
        ruleCoversBoth: matches(rule, sentPath),
        isRuleNarrower: obeyed.specificityOf(rule) > sent.specificityOf(grant),
      };
    }
}

/** Whether a rule matches all of a pattern. */
const matches = (rule: IndexedRule, pattern: string): boolean => intersect(rule.path, pattern) === pattern;

function addsRestriction(pair: PathPair, overlap: Overlap): boolean {
  const { grant, rule, grantCoversBoth, ruleCoversBoth, isRuleNarrower } = overlap;
  const { capability } = pair.obeyed;
  if (ruleCoversBoth) return false;
  if (!grantCoversBoth) return isRuleNarrower && restricts(rule, capability);
  const takesCapability = grant.capabilities.has(capability) && !rule.capabilities.has(capability);
  return restricts(rule, capability) || (takesCapability && rule.policy.name !== 'default');
}

function addsCondition(pair: PathPair, { grant, rule, grantCoversBoth }: Overlap): boolean {
  const isExact = grant.prefix === grant.path;
  if (isExact && !grantCoversBoth) return false;
  return hasConditions(rule, pair.obeyed.capability) && !hasConditions(grant, pair.sent.capability);
}

/** Yields each affected rule with the rule whose grant it begins to restrict. */
export function* rulesOnOtherPaths(index: PolicyIndex, obeys: PathPair['obeys']): Affected {
  const isAffected = obeys === 'conditions' ? addsCondition : addsRestriction;
  for (const namespace of index.namespaces)
    for (const [prefix, pair] of pathPairsOf(namespace)) {
      if (pair.obeys !== obeys) continue;
      for (const overlap of overlapsOf(index, prefix, pair))
        if (isAffected(pair, overlap)) yield [overlap.rule, overlap.grant];
    }
}
