import { matchesSegments, unescaped } from './segment-rule.ts';
import type { SegmentRule } from './segment-rule.ts';

/** Up to this many rules are compared one by one, which saves the memory of a branch for each of their segments. */
const LEAF_RULES_MAX = 8;

/** A node of the trie. Its rules have the same first `depth` segments. */
interface Node {
  readonly depth: number;
  /** All rules of a leaf. In a branch, only those that have no further segment. */
  rules: readonly SegmentRule[];
  children?: Children;
}

/** The rules of a branch, by their next segment. */
interface Children {
  readonly wildcard: Node | undefined;
  readonly literals: ReadonlyMap<string, Node>;
  /** The rules whose next segment ends with their `*`, by the text before it. */
  readonly prefixes: ReadonlyMap<string, readonly SegmentRule[]>;
  readonly prefixLengths: readonly number[];
}

/**
 * A trie of rules with `+`, so that a lookup does not compare a path with each of them. The trie only selects
 * candidates: `matchesSegments` decides whether one matches.
 */
export class SegmentIndex {
  readonly #root: Node;

  constructor(rules: readonly SegmentRule[]) {
    this.#root = { depth: 0, rules };
    // A queue, because a rule may have more segments than the call stack has frames.
    const queue = [this.#root];
    for (const node of queue) {
      if (node.rules.length <= LEAF_RULES_MAX) continue;
      const { wildcard, literals } = split(node);
      if (wildcard) queue.push(wildcard);
      for (const child of literals.values()) queue.push(child);
    }
  }

  /** Returns the rules that match a path, in no particular order. @param parts the path's segments */
  matching(parts: readonly string[]): SegmentRule[] {
    const found: SegmentRule[] = [];
    const queue = [this.#root];
    for (const { depth, rules, children } of queue) {
      addMatching(found, rules, parts);
      const part = parts[depth];
      if (!children || part === undefined) continue;
      for (const length of children.prefixLengths)
        if (length <= part.length) addMatching(found, children.prefixes.get(part.slice(0, length)) ?? [], parts);
      const literal = children.literals.get(part);
      if (literal) queue.push(literal);
      if (children.wildcard) queue.push(children.wildcard);
    }
    return found;
  }
}

function addMatching(found: SegmentRule[], candidates: readonly SegmentRule[], parts: readonly string[]): void {
  for (const rule of candidates) if (matchesSegments(rule, parts)) found.push(rule);
}

/** Turns a leaf into a branch. */
function split(node: Node): Children {
  const { depth } = node;
  const kindOf = ({ parts, isPrefix }: SegmentRule): 'ended' | 'prefix' | 'wildcard' | 'literal' => {
    if (depth === parts.length) return 'ended';
    if (isPrefix && depth === parts.length - 1) return 'prefix';
    return parts[depth] === '+' ? 'wildcard' : 'literal';
  };
  // A `+` before the final `*` matches every segment, as an empty prefix does.
  const nextSegment = ({ parts }: SegmentRule): string => (parts[depth] === '+' ? '' : unescaped(parts[depth] ?? ''));
  const { ended = [], prefix = [], wildcard, literal = [] } = Object.groupBy(node.rules, kindOf);
  const literals = new Map<string, Node>();
  for (const [text, rules] of Map.groupBy(literal, nextSegment)) literals.set(text, { depth: depth + 1, rules });
  const prefixes = Map.groupBy(prefix, nextSegment);
  const prefixLengths = [...new Set([...prefixes.keys()].map(({ length }) => length))];
  node.rules = ended;
  node.children = { wildcard: wildcard && { depth: depth + 1, rules: wildcard }, literals, prefixes, prefixLengths };
  return node.children;
}
