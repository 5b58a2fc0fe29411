import type { Capability } from '@coffer/core-api';
import { RuleTable } from '@coffer/core-policies';
import type { PathRule } from '@coffer/core-policies';
import { PLACEHOLDER } from '@coffer/sdk';
import type { StoredNamespace } from './stored-namespaces.ts';

export interface IndexedPolicy {
  readonly name: string;
  readonly namespace: StoredNamespace;
  readonly table: RuleTable;
}

/** Its `path` starts at the root, and has `+` for each segment with a template. */
export interface IndexedRule extends PathRule {
  readonly written: string;
  /** The path up to its first wildcard. */
  readonly prefix: string;
  readonly policy: IndexedPolicy;
}

/** A rule, and the part of a pattern that it matches. */
export interface Match {
  readonly rule: IndexedRule;
  readonly path: string;
}

const prefixOf = (pattern: string): string => pattern.replace(/[+*].*/s, '');

/** Whether one begins with the other. */
const areNested = (a: string, b: string): boolean => a.startsWith(b) || b.startsWith(a);

/** The pattern of the paths that match both patterns, if there are any. */
export function intersect(a: string, b: string): string | undefined {
  const [left, right] = [a.split('/'), b.split('/')];
  const common: string[] = [];
  for (const [at, one] of left.entries()) {
    const other = right[at];
    if (other === undefined) return undefined;
    for (const [glob, part, rest] of [
      [one, other, right],
      [other, one, left],
    ] as const) {
      if (!glob.endsWith('*')) continue;
      const start = glob.slice(0, -1);
      if (part === '+' || part.startsWith(start))
        return [...common, part === '+' && start ? `${start}~` : part, ...rest.slice(at + 1)].join('/');
    }
    if (one !== other && one !== '+' && other !== '+') return undefined;
    common.push(one === '+' ? other : one);
  }
  return left.length === right.length ? common.join('/') : undefined;
}

export const tableOf = (rules: readonly PathRule[]): RuleTable =>
  new RuleTable(rules.map((rule) => ({ policy: { name: '', namespaceId: '' }, rule })));

const withoutTemplates = (path: string): string =>
  path
    .replaceAll(PLACEHOLDER, '\0')
    .split('/')
    .map((part) => (part.includes('\0') ? (part.endsWith('*') ? '*' : '+') : part))
    .join('/');

/** The unexpired rules of all namespaces. A pattern serves as an example of its own paths. */
export class PolicyIndex {
  readonly namespaces: readonly StoredNamespace[];
  readonly rules: readonly IndexedRule[];
  readonly #byPrefix: readonly (readonly [string, readonly IndexedRule[]])[];
  readonly #matches = new Map<string, readonly Match[]>();

  constructor(namespaces: readonly StoredNamespace[], nowMs: number) {
    this.namespaces = namespaces;
    this.rules = namespaces.flatMap((namespace) =>
      namespace.policies.flatMap(({ name, rules }) => {
        const live = rules
          .filter(({ expiresMs = Infinity }) => expiresMs > nowMs)
          .map((rule) => ({ ...rule, written: rule.path, path: namespace.path + withoutTemplates(rule.path) }));
        const policy = { name, namespace, table: tableOf(live) };
        return live.map((rule) => ({ ...rule, policy, prefix: prefixOf(rule.path) }));
      }),
    );
    this.#byPrefix = [...Map.groupBy(this.rules, ({ prefix }) => prefix)];
  }

  matching(pattern: string): readonly Match[] {
    const known = this.#matches.get(pattern);
    if (known) return known;
    const start = prefixOf(pattern);
    const near = this.#byPrefix.filter(([prefix]) => areNested(prefix, start)).flatMap(([, rules]) => rules);
    const found = near.flatMap((rule) => {
      const path = intersect(rule.path, pattern);
      return path === undefined ? [] : [{ rule, path }];
    });
    this.#matches.set(pattern, found);
    return found;
  }

  /** The rules that grant a capability within a pattern, and are not overridden there by their own policy. */
  granting(pattern: string, capability: Capability): readonly Match[] {
    return this.matching(pattern).filter(({ rule, path }) => {
      const deciding = rule.capabilities.has(capability) ? rule.policy.table.find(path, false) : undefined;
      return deciding?.path === rule.path && !deciding.denied;
    });
  }
}
