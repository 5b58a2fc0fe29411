import { namesOfPointer, parseCondition } from '@coffer/core-api';
import type { Condition, ConditionTerms } from '@coffer/core-api';
import { badRequest } from '@coffer/sdk';

/** Takes out of an entry what the lines of a device leave out. @param entry as `JSON.parse` gives it */
export type Exclusions = (entry: object) => void;

interface Rule {
  readonly applies: Condition<object>;
  readonly pointers: readonly (readonly string[])[];
}

/** What each entry must have, so that it says who did what. */
const KEPT = new Set(['time', 'type', 'auth', 'request', 'response', 'error']);
const EXPECTED = 'exclude: expected JSON such as [{"fields": ["/response/data", "/request/headers"]}]';
const FIELD = 'exclude: condition';

/**
 * `exclude`, as Vault has it: fields by JSON pointers (RFC 6901), always or under a condition.
 *
 * @returns undefined where nothing is left out
 * @throws RequestError
 */
export async function parseExclusions(text: string | undefined): Promise<Exclusions | undefined> {
  if (text === undefined || text === '') return undefined;
  const terms = await termsOfEntries();
  const rules = rulesOf(text).map((rule) => ruleOf(rule, terms));
  return (entry) => {
    // All conditions see the whole entry, whatever a rule before them takes away.
    for (const pointer of rules.filter(({ applies }) => applies(entry)).flatMap(({ pointers }) => pointers)) {
      const [around, last = ''] = [valueAt(entry, pointer.slice(0, -1)), pointer.at(-1)];
      if (memberOf(around, last) !== undefined) delete (around as Record<string, unknown>)[last];
    }
  };
}

/** Patterns are Go's, and take linear time: strangers choose the texts. Few servers load their code. */
async function termsOfEntries(): Promise<ConditionTerms<object>> {
  const { RE2JS, RE2JSException } = await import('re2js');
  return {
    field: FIELD,
    selectors: 'a part of an entry, such as "/request/mount_type",',
    select: (names) => (KEPT.has(names[0] ?? '') ? (entry) => valueAt(entry, names) : undefined),
    pattern(source) {
      try {
        const pattern = RE2JS.compile(source);
        return (text) => pattern.matcher(text).find();
      } catch (error) {
        if (!(error instanceof RE2JSException)) throw error;
        throw badRequest(`${FIELD}: expected a regular expression of Go: ${error.message}`);
      }
    },
  };
}

function rulesOf(text: string): readonly unknown[] {
  try {
    const rules: unknown = JSON.parse(text);
    if (Array.isArray(rules)) return rules;
  } catch (error) {
    if (!(error instanceof SyntaxError)) throw error;
  }
  throw badRequest(EXPECTED);
}

function ruleOf(rule: unknown, terms: ConditionTerms<object>): Rule {
  if (typeof rule !== 'object' || rule === null) throw badRequest(EXPECTED);
  const { fields, condition = '', ...others } = rule as { readonly fields?: unknown; readonly condition?: unknown };
  if (!Array.isArray(fields) || fields.length === 0 || typeof condition !== 'string') throw badRequest(EXPECTED);
  // With a condition that is misspelt, the fields would be missing in all entries.
  const [other] = Object.keys(others);
  if (other !== undefined) throw badRequest(`exclude: "${other}" is not known: expected condition or fields`);
  return { applies: parseCondition(condition, terms), pointers: fields.map(pointerOf) };
}

function pointerOf(field: unknown): readonly string[] {
  if (typeof field !== 'string' || !field.startsWith('/')) throw badRequest(EXPECTED);
  const names = namesOfPointer(field);
  if (names.length < 2 && KEPT.has(names[0] ?? '')) throw badRequest(`exclude: "${field}" is in every entry`);
  return names;
}

const valueAt = (entry: object, names: readonly string[]): unknown => names.reduce<unknown>(memberOf, entry);

const memberOf = (value: unknown, name: string): unknown =>
  typeof value === 'object' && value !== null && Object.prototype.propertyIsEnumerable.call(value, name)
    ? (value as Readonly<Record<string, unknown>>)[name]
    : undefined;
