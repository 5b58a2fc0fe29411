import { TextBudget } from '@coffer/kernel';
import { IdentityTexts, PLACEHOLDER, badRequest, isIdentityExpression } from '@coffer/sdk';
import type { EntityView } from '@coffer/sdk';
import { ANY_TEXT } from './reach.ts';
import { DENY, isDeny } from './rule.ts';
import type { PathRule } from './rule.ts';

/** What an operator lets the values of a policy's templates hold, though it can widen grants. */
export interface AllowedInValues {
  readonly slashes?: boolean | undefined;
  readonly wildcards?: boolean | undefined;
}

/** Characters of the values in all rules of a token: ten thousand rules with a name and an id each. */
const VALUES_MAX = 1_000_000;

/** What the templates of all policies of a token stand for: a short one may ask for a long value thousands of times. */
export const valuesFor = (entity: EntityView | undefined): IdentityTexts =>
  new IdentityTexts(entity, new TextBudget(VALUES_MAX, badRequest));

export const isTemplated = (rule: PathRule): boolean => rule.path.includes('{{');

/** The first placeholder of a path that has no value for anybody. */
export function unknownPlaceholder(path: string): string | undefined {
  for (const [whole, expression = ''] of path.matchAll(PLACEHOLDER))
    if (!isIdentityExpression(expression.trim())) return whole;
  return undefined;
}

/**
 * Fills the placeholders of a rule's path from the caller's identity. A value may be missing, be too long with all
 * others, or be more than one plain segment (`/`, `*`, `+`, line ends, dots alone …). Then a rule that grants is left
 * out, and a rule that denies does so for all that its path may stand for: a template never gives more than was meant
 * (GHSA-59w7, CVE-2026-5006).
 */
export function fillTemplates(
  rules: readonly PathRule[],
  identity: IdentityTexts,
  allowed: AllowedInValues = {},
): readonly PathRule[] {
  return rules.flatMap((rule) => {
    if (!isTemplated(rule)) return [rule];
    let whole = true;
    let slashes = allowed.slashes ?? false;
    const path = rule.path.replaceAll(PLACEHOLDER, (_, expression: string) => {
      const value = identity.value(expression.trim());
      if (value === undefined || !isPlain(value, allowed)) whole = false;
      if (value?.includes('/')) slashes = true;
      return value ?? '';
    });
    if (whole && !path.includes('{{')) return [{ ...rule, path }];
    return isDeny(rule) ? [{ ...rule, capabilities: DENY, reach: reachOf(rule.path, slashes) }] : [];
  });
}

/** @param slashes whether a value may be several segments */
function reachOf(path: string, slashes: boolean): string {
  return slashes ? `${path.slice(0, path.indexOf('{{'))}*` : path.replaceAll(PLACEHOLDER, ANY_TEXT);
}

function isPlain(value: string, { slashes, wildcards }: AllowedInValues): boolean {
  if (!slashes && value.includes('/')) return false;
  const segments = value.split('/');
  // Within a segment a plus is one: ann+hr@example.com.
  if (!wildcards && (value.includes('*') || segments.includes('+'))) return false;
  if (segments.some((part) => part === '' || part === '.' || part === '..')) return false;
  return !/[{}\\]|[\p{Cc}\p{Cf}\p{Zl}\p{Zp}]/u.test(value);
}
