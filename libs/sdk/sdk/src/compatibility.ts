/** Where releases contradict each other: what `compatibility = "0.3"` does, and what happens without it. */
export const COMPATIBILITY_RULES = {
  'null-fields': {
    legacy: 'A field sent as `null` keeps its value',
    current: "`null` is the field's zero value",
  },
} as const satisfies Record<string, { readonly legacy: string; readonly current: string }>;

/** The name of a row of `COMPATIBILITY_RULES`. */
export type CompatibilityRule = keyof typeof COMPATIBILITY_RULES;

/** Whether the legacy behavior of a rule applies. This can change while a node runs: never cache the result. */
export type IsLegacy = (rule: CompatibilityRule) => boolean;
