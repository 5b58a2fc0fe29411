import type { StoredPolicy } from '@coffer/core-api';
import { fillTemplates, load, loadChanged, samplePath, valuesFor } from '@coffer/core-policies/analysis';
import type { PathRule } from '@coffer/core-policies/analysis';
import type { EntityView } from '@coffer/sdk';
import type { Place } from './compare.ts';

export const ROLE_ID = '~role-id~';

const keyOf = (rule: PathRule): string =>
  JSON.stringify({ ...rule, line: 0 }, (_, value: unknown) =>
    value instanceof Map || value instanceof Set ? [...value] : value,
  );

/** The rules of a policy before and after a change, and where they can differ. */
export class PolicyEdit {
  readonly before: readonly PathRule[];
  readonly after: readonly PathRule[];
  /** Of the rules that are added, changed or removed. */
  readonly editedPaths: ReadonlySet<string>;
  /** What a comparison of today's decisions cannot show. */
  readonly unknown = new Set<string>();
  readonly #stored: StoredPolicy;

  constructor(stored: StoredPolicy, text: string | undefined, nowMs: number) {
    this.#stored = stored;
    this.before = load(stored).parsed.rules;
    this.after = text === undefined ? [] : loadChanged(stored, text).parsed.rules;
    const pathsByKey = (rules: readonly PathRule[]): Map<string, string> =>
      new Map(rules.map((rule) => [keyOf(rule), rule.path]));
    const [had, has] = [pathsByKey(this.before), pathsByKey(this.after)];
    this.editedPaths = new Set([...had, ...has].flatMap(([key, path]) => (had.has(key) && has.has(key) ? [] : path)));
    if (
      [...this.before, ...this.after].some(({ path, expiresMs = 0 }) => expiresMs > nowMs && this.editedPaths.has(path))
    )
      this.unknown.add('A changed rule expires. What other rules grant after that was not compared.');
  }

  /**
   * One path for each rule and entity. A template that cannot be filled stays as it is written.
   *
   * @param hidden IDs of aliases whose names no path may contain: a competing rule would reveal them prefix by prefix
   */
  placesFor(entities: readonly (EntityView | undefined)[], hidden: ReadonlySet<string>): readonly Place[] {
    const masked = entities.map(
      (one) =>
        one && {
          ...one,
          aliases: one.aliases.map((alias) => (hidden.has(alias.id) ? { ...alias, name: ROLE_ID } : alias)),
        },
    );
    const allowed = { slashes: this.#stored.allowSlashes, wildcards: this.#stored.allowWildcards };
    const places = new Map<string, Place>();
    for (const values of masked.map(valuesFor))
      for (const rule of [...this.before, ...this.after]) {
        const [filled = rule] = fillTemplates([rule], values, allowed);
        if (filled.path.includes(ROLE_ID))
          this.unknown.add('A template uses a role ID. Its effect on that role was not evaluated.');
        const path = samplePath(filled.path);
        places.set(`${rule.path}\n${path}`, { name: rule.path, path, isEdited: this.editedPaths.has(rule.path) });
      }
    return [...places.values()];
  }
}
