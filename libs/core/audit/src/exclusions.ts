import { namesOfPointer, parseCondition } from '@coffer/conditions';
import type { Condition, ConditionTerms } from '@coffer/conditions';
import { isRawJson } from '@coffer/kernel';
import { badRequest, invalidField } from '@coffer/sdk';
import { conditionPatterns } from './condition-patterns.ts';
import { ENTRY_MEMBERS, VAULTS_MEMBERS } from './entry-members.ts';

/** Takes out of an entry what the lines of a device leave out. @param entry as `parseExactJson` gives it */
export type Exclusions = (entry: object) => void;

interface Rule {
  readonly applies: Condition<object>;
  readonly pointers: readonly (readonly string[])[];
}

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
    const lists = new Set<unknown[]>();
    // All conditions see the whole entry, whatever a rule before them takes away.
    for (const pointer of rules.filter(({ applies }) => applies(entry)).flatMap(({ pointers }) => pointers)) {
      const [around, last = ''] = [valueAt(entry, pointer.slice(0, -1)), pointer.at(-1)];
      if (memberOf(around, last) === undefined) continue;
      delete (around as Record<string, unknown>)[last];
      if (Array.isArray(around)) lists.add(around);
    }
    // Only now: pointers count the items as they were. `filter` passes over gaps.
    for (const list of lists) list.splice(0, list.length, ...list.filter(() => true));
  };
}

/**
 * For a device that is to be enabled: also refuses names that no entry has. A misspelt one would leave secrets in the
 * log, or take parts out of all entries. A device that is enabled already is opened with them.
 *
 * @throws RequestError
 */
export async function checkExclusions(text: string | undefined): Promise<void> {
  if (text === undefined || text === '') return;
  const terms = await termsOfEntries();
  const select: typeof terms.select = (names) => {
    const selector = terms.select(names);
    if (selector) refuseUnwritten(names);
    return selector;
  };
  for (const names of rulesOf(text).flatMap((rule) => ruleOf(rule, { ...terms, select }).pointers)) {
    if (names.at(-1) === '') throw invalidField('exclude', `"/${names.join('/')}" ends with a slash: expected a name`);
    const [part = '', member = ''] = names;
    if (!VAULTS_MEMBERS.has(ENTRY_MEMBERS.has(part) ? member : part)) refuseUnwritten(names);
  }
}

function refuseUnwritten([part = '', member]: readonly string[]): void {
  const members = ENTRY_MEMBERS.get(part);
  if (!members)
    throw invalidField(
      'exclude',
      `unknown audit entry field "${part}": expected ${[...ENTRY_MEMBERS.keys()].join(', ')}`,
    );
  if (member === undefined || members.includes(member)) return;
  throw invalidField(
    'exclude',
    `unknown audit entry field "${part}/${member}": expected ${members.join(', ') || `"${part}" alone`}`,
  );
}

async function termsOfEntries(): Promise<ConditionTerms<object>> {
  return {
    field: FIELD,
    selectors: 'a field of an audit entry, such as "/request/mount_type",',
    select: (names) => (ENTRY_MEMBERS.has(names[0] ?? '') ? (entry) => asWritten(valueAt(entry, names)) : undefined),
    pattern: await conditionPatterns(FIELD),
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
  if (other !== undefined) throw invalidField('exclude', `unknown key "${other}": expected condition or fields`);
  return { applies: parseCondition(condition, terms), pointers: fields.map(pointerOf).flatMap(withClientName) };
}

/** A client's name repeats its display name or metadata, so a device that hides those hides the name too. */
function withClientName(pointer: readonly string[]): readonly (readonly string[])[] {
  const [, auth] = /^((?:response\/)?auth)\/(?:display_name|metadata)(?:\/|$)/.exec(pointer.join('/')) ?? [];
  return auth === undefined ? [pointer] : [pointer, [...auth.split('/'), 'client_name']];
}

function pointerOf(field: unknown): readonly string[] {
  if (typeof field !== 'string' || !field.startsWith('/')) throw badRequest(EXPECTED);
  const names = namesOfPointer(field);
  // Each entry must say who did what.
  if (names.length < 2 && ENTRY_MEMBERS.has(names[0] ?? ''))
    throw invalidField('exclude', `"${field}" is mandatory and cannot be excluded`);
  return names;
}

/** Conditions compare numbers by their digits. */
const asWritten = (value: unknown): unknown => (isRawJson(value) ? value.rawJSON : value);

const valueAt = (entry: object, names: readonly string[]): unknown => names.reduce<unknown>(memberOf, entry);

const memberOf = (value: unknown, name: string): unknown =>
  typeof value === 'object' &&
  value !== null &&
  !isRawJson(value) &&
  Object.prototype.propertyIsEnumerable.call(value, name)
    ? (value as Readonly<Record<string, unknown>>)[name]
    : undefined;
