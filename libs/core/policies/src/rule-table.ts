import { Reach } from './reach.ts';
import { ruleBytes } from './rule-bytes.ts';
import { permissionOf } from './rule.ts';
import type { Permission, PlacedRule } from './rule.ts';
import { SegmentIndex } from './segment-index.ts';
import { hasSegmentWildcards, outranks, rankOf, segmentRule, unescaped } from './segment-rule.ts';
import type { SegmentRule } from './segment-rule.ts';

/** The rules of a table, by their kinds. */
export interface TableContents {
  readonly exact: ReadonlyMap<string, Permission>;
  /** By prefix without its `*`. */
  readonly prefixes: ReadonlyMap<string, Permission>;
  readonly segments: readonly SegmentRule[];
  readonly reaches: readonly Reach[];
}

/**
 * Rules by their paths: exact paths and prefixes are map look-ups, and `+` rules are in a trie.
 * First denies whose path nobody can tell; then the exact rule; else, of the longest prefix and the highest `+` rule,
 * the one that outranks the other.
 *
 * A table may extend a base table. It then decides as one table of both sets of rules would, and holds only its own.
 */
export class RuleTable {
  /** How the paths of its rules are read. */
  readonly spell: (path: string) => string;
  /** Memory for the rules of the base that were merged with its own. */
  readonly inheritedBytes: number = 0;
  readonly #base: RuleTable | undefined;
  /** The rules of each path, for tables that extend this one. */
  readonly #rules: ReadonlyMap<string, readonly PlacedRule[]> | undefined;
  readonly #exact = new Map<string, Permission>();
  /** By prefix without its `*`. */
  readonly #prefixes = new Map<string, Permission>();
  readonly #segments: SegmentRule[] = [];
  readonly #segmentIndex: SegmentIndex;
  /** Denies whose path nobody can tell. */
  readonly #reaches: Reach[] = [];
  /** Lengths of prefixes that exist, the longest first. */
  readonly #prefixLengths: readonly number[];

  /**
   * @param spell how paths of rules are read; rules that become one path add up, and deny wins
   * @param base has the same `spell`, and no base of its own
   */
  constructor(rules: readonly PlacedRule[], spell: (path: string) => string = asWritten, base?: RuleTable) {
    const byPath = new Map<string, PlacedRule[]>();
    for (const placed of rules) {
      const { policy, rule } = placed;
      if (rule.reach !== undefined) {
        this.#reaches.push(new Reach(spell(rule.reach), permissionOf([placed])));
        continue;
      }
      const path = spell(rule.path);
      const spelled = path === rule.path ? placed : { policy, rule: { ...rule, path } };
      const there = byPath.get(path);
      if (there) there.push(spelled);
      else byPath.set(path, [spelled]);
    }
    for (const [path, own] of byPath) {
      const inherited = base && base.#rules?.get(path);
      for (const { rule } of inherited ?? []) this.inheritedBytes += ruleBytes(rule);
      const permission = permissionOf(inherited ? [...inherited, ...own].sort(byPolicyAndLine) : own);
      if (hasSegmentWildcards(path)) this.#segments.push(segmentRule(permission));
      else if (path.endsWith('*')) this.#prefixes.set(unescaped(path.slice(0, -1)), permission);
      else this.#exact.set(unescaped(path), permission);
    }
    this.spell = spell;
    this.#base = base;
    this.#rules = base ? undefined : byPath;
    this.#prefixLengths = [...new Set([...this.#prefixes.keys()].map(({ length }) => length))].sort((a, b) => b - a);
    this.#segments.sort(byRank);
    this.#segmentIndex = new SegmentIndex(this.#segments);
  }

  /** All of it, with the base. Takes linear time. */
  contents(): TableContents {
    const own = { exact: this.#exact, prefixes: this.#prefixes, segments: this.#segments, reaches: this.#reaches };
    const base = this.#base?.contents();
    if (!base) return own;
    const segments = new Map([...base.segments, ...own.segments].map((rule) => [rule.permission.path, rule]));
    return {
      exact: new Map([...base.exact, ...own.exact]),
      prefixes: new Map([...base.prefixes, ...own.prefixes]),
      segments: [...segments.values()].sort(byRank),
      reaches: [...base.reaches, ...own.reaches],
    };
  }

  /** The rule without wildcards for a path. */
  findExact(path: string): Permission | undefined {
    return this.#exact.get(path) ?? this.#base?.findExact(path);
  }

  /**
   * A list is judged with and without its trailing slash, in Vault's order: the exact rule with the slash, the exact
   * rule without, the best pattern for the path without the slash, and only then the best pattern for the path with it.
   * Unlike in Vault, a deny for one spelling beats a rule of the same kind for the other (CVE-2026-63131).
   */
  find(path: string, isList: boolean): Permission | undefined {
    const denied = (this.#base && this.#base.#findReach(path)) ?? this.#findReach(path);
    if (denied) return denied.permission;
    const exact = this.findExact(path);
    const trimmed = isList && path.endsWith('/') ? path.slice(0, -1) : undefined;
    if (trimmed === undefined) return exact ?? this.#findPattern(path);
    return (
      denyOrFirst(exact, this.findExact(trimmed)) ?? denyOrFirst(this.#findPattern(trimmed), this.#findPattern(path))
    );
  }

  /**
   * Paths are taken with and without a slash at their end for the same place. So what a slash is put behind must be
   * granted by the rule for the path without it, too, where there is one.
   */
  findBare(path: string): Permission | undefined {
    if (!path.endsWith('/')) return undefined;
    const bare = path.slice(0, -1);
    return this.findExact(bare) ?? this.#findPattern(bare);
  }

  /** All rules that match a path, the most specific first. */
  findAll(path: string): readonly Permission[] {
    const parts = path.split('/');
    const patterns = new Map<string, Permission>();
    for (const table of this.#base ? [this.#base, this] : [this]) {
      const prefixes = table.#prefixLengths.flatMap((length) => table.#prefixes.get(path.slice(0, length)) ?? []);
      const segments = table.#segmentIndex.matching(parts).map(({ permission }) => permission);
      for (const permission of [...prefixes, ...segments]) patterns.set(permission.path, permission);
    }
    const ranked = [...patterns.values()].sort((a, b) => (outranks(rankOf(a.path), rankOf(b.path)) ? -1 : 1));
    const exact = this.findExact(path);
    return exact ? [exact, ...ranked] : ranked;
  }

  #findReach(path: string): Reach | undefined {
    return this.#reaches.find((reach) => reach.includes(path));
  }

  /** Of two for the same pattern the own one wins: it includes the rules of the base. */
  #findPattern(path: string): Permission | undefined {
    const own = this.#findOwnPattern(path);
    const inherited = this.#base && this.#base.#findOwnPattern(path);
    if (!own || !inherited) return own ?? inherited;
    return outranks(rankOf(inherited.path), rankOf(own.path)) ? inherited : own;
  }

  #findOwnPattern(path: string): Permission | undefined {
    let prefix: Permission | undefined;
    for (const length of this.#prefixLengths) {
      if (length > path.length) continue;
      prefix = this.#prefixes.get(path.slice(0, length));
      if (prefix) break;
    }
    if (this.#segments.length === 0) return prefix;
    let segment: SegmentRule | undefined;
    for (const rule of this.#segmentIndex.matching(path.split('/')))
      if (!segment || outranks(rule.rank, segment.rank)) segment = rule;
    if (!segment || !prefix) return segment?.permission ?? prefix;
    return outranks(rankOf(prefix.path), segment.rank) ? prefix : segment.permission;
  }
}

/** The MFA of either holds as well: a rule for `prod/*` protects the list of `prod/` from a wider rule. */
function denyOrFirst(first: Permission | undefined, second: Permission | undefined): Permission | undefined {
  if (!first || !second || first === second || first.denied) return first ?? second;
  if (second.denied) return second;
  if (!second.requiredMfa) return first;
  const requiredMfa = [...(first.requiredMfa ?? []), ...second.requiredMfa];
  return { ...first, requiredMfa, decidedBy: [...first.decidedBy, ...second.decidedBy] };
}

const asWritten = (path: string): string => path;

const byRank = (a: SegmentRule, b: SegmentRule): number => (outranks(a.rank, b.rank) ? -1 : 1);

/** The order of a caller's policies, and of the rules in each. */
function byPolicyAndLine(a: PlacedRule, b: PlacedRule): number {
  if (a.policy.name !== b.policy.name) return a.policy.name < b.policy.name ? -1 : 1;
  return (a.rule.line ?? 0) - (b.rule.line ?? 0);
}
