import type { PathRule } from '../rule.ts';
import { hasSegmentWildcards } from '../segment-rule.ts';

/** A rule, with what it is compared by: that is made once, since each rule is compared with many. */
interface Compared {
  readonly rule: PathRule;
  readonly restrictions: string;
}

/** The rules for one path. */
interface AtPath {
  readonly first: Compared;
  readonly denying: PathRule | undefined;
  /** By their restrictions; those that earlier ones say already are left out. */
  readonly said: Map<string, PathRule[]>;
}

/** Finds rules that change nothing, of all that are asked for in their order. */
export class EffectFinder {
  readonly #paths = new Map<string, AtPath>();
  /** The lengths of the prefixes before a `*`, the longest first. None if the deciding rule differs by path. */
  readonly #prefixLengths: readonly number[];

  constructor(rules: readonly PathRule[]) {
    for (const [path, own] of Map.groupBy(rules, (rule) => rule.path)) {
      const [first] = own;
      if (!first) continue;
      const denying = own.find(({ capabilities }) => capabilities.has('deny'));
      this.#paths.set(path, { first: compared(first), denying, said: new Map() });
    }
    const paths = [...this.#paths.keys()];
    const differs = paths.some((path) => hasSegmentWildcards(path) || path.includes('{{'));
    const lengths = differs ? [] : paths.filter((path) => path.endsWith('*')).map(({ length }) => length - 1);
    this.#prefixLengths = [...new Set(lengths)].sort((a, b) => b - a);
  }

  /** Why a rule has no effect; undefined for one that has. */
  without(rule: PathRule): string | undefined {
    const there = this.#paths.get(rule.path);
    if (!there) return undefined;
    if (there.denying && !rule.capabilities.has('deny'))
      return `no effect: line ${String(there.denying.line)} denies the same path`;
    const own = rule === there.first.rule ? there.first : compared(rule);
    const said = there.said.get(own.restrictions) ?? [];
    const earlier = said.find((other) => grantsAsMuch(other, rule));
    if (earlier) return `no effect: it duplicates line ${String(earlier.line)}`;
    there.said.set(own.restrictions, said);
    said.push(rule);
    const wider = this.#widerThan(rule);
    return wider?.restrictions === own.restrictions && grantsAsMuch(wider.rule, rule) && grantsAsMuch(rule, wider.rule)
      ? `no effect on its own: line ${String(wider.rule.line)} grants the same on "${wider.rule.path}"`
      : undefined;
  }

  /** The rule that would decide without this one. */
  #widerThan({ path }: PathRule): Compared | undefined {
    for (const length of this.#prefixLengths) {
      if (length > path.length) continue;
      const pattern = `${path.slice(0, length)}*`;
      const wider = pattern === path ? undefined : this.#paths.get(pattern);
      if (wider) return wider.first;
    }
    return undefined;
  }
}

const grantsAsMuch = (rule: PathRule, other: PathRule): boolean =>
  [...other.capabilities].every((capability) => rule.capabilities.has(capability));

function compared(rule: PathRule): Compared {
  const { path, line, capabilities, ...restrictions } = rule;
  void [path, line, capabilities];
  const text = JSON.stringify(restrictions, (_, value: unknown) => (value instanceof Map ? [...value] : value));
  return { rule, restrictions: text };
}
