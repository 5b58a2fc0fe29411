import { ConfigError, itemsOnce, parseHclOrJson } from '@coffer/config';
import type { HclItem, HclObject, HclValue } from '@coffer/config';
import { isTypoOf, normalizedName } from '@coffer/kernel';
import { badRequest, protectionOf } from '@coffer/sdk';
import type { CharsetRule, PasswordPolicy } from './password-policy.ts';

/** In UTF-16 units; more is no policy that somebody wrote. */
const TEXT_LENGTH_MAX = 10_000;

/** A password is made on the event loop, in a millisecond or two by any policy within these bounds. */
const RULES_MAX = 32;
/** Of the sets of all rules together. */
const CHARACTERS_MAX = 4096;

/** Vault's bounds. */
const PASSWORD_LENGTH_MIN = 4;
const PASSWORD_LENGTH_MAX = 100;

/** What Go's `unicode.IsPrint` holds for printable. */
const PRINTABLE = /^[\p{L}\p{M}\p{N}\p{P}\p{S} ]+$/u;

/** The names of members count in any case, as Vault has it. */
const memberName = (written: string): string => written.toLowerCase();

/** Is told of a key without effect, and whether its name says that it restricts passwords. */
type IgnoreKey = (problem: string, isRestriction: boolean) => void;

/**
 * Parses a password policy in HCL or JSON: `length`, and blocks `rule "charset"` with `charset` and `min-chars`.
 *
 * @param ignore hears of members that have no effect
 * @throws RequestError `bad-request` for one that cannot be read or met, saying where and which rule
 */
export function parsePasswordPolicy(text: string, ignore: IgnoreKey): PasswordPolicy {
  if (text.length > TEXT_LENGTH_MAX)
    throw badRequest(`invalid password policy: expected at most ${String(TEXT_LENGTH_MAX)} characters`);
  try {
    return policyOf(parseHclOrJson(text, 'policy'), ignore);
  } catch (error) {
    if (error instanceof ConfigError) throw badRequest(`invalid password policy: ${error.message}`);
    throw error;
  }
}

function policyOf(document: HclObject, ignore: IgnoreKey): PasswordPolicy {
  const isRule = ({ key }: HclItem): boolean => key === 'rule';
  const others = { ...document, items: document.items.filter((item) => !isRule(item)) };
  let length = 0;
  for (const item of itemsOnce(others, 'policy', memberName)) {
    if (memberName(item.key) === 'length') length = wholeNumber(item);
    else ignore(`"${item.key}" has no effect in a password policy`, protectionOf(item.key) !== 'none');
  }
  if (length < PASSWORD_LENGTH_MIN || length > PASSWORD_LENGTH_MAX) {
    const bounds = `${String(PASSWORD_LENGTH_MIN)} and ${String(PASSWORD_LENGTH_MAX)}`;
    throw badRequest(`passwords must be between ${bounds} characters`);
  }
  const bodies = document.items.filter(isRule).flatMap(ruleBodies);
  if (bodies.length === 0) throw new ConfigError('policy', undefined, 'no charset specified');
  if (bodies.length > RULES_MAX)
    throw badRequest(
      `invalid password policy: expected at most ${String(RULES_MAX)} rules, found ${String(bodies.length)}`,
    );
  let required = 0;
  const rules = bodies.map((body, index) => {
    const rule = charsetRule(body, `rule ${String(index + 1)}`, ignore);
    required += rule.minChars;
    if (required > length) {
      const found = `specified rules require at least ${String(required)} characters but ${String(length)} is specified`;
      throw new ConfigError('policy', body.at, `rule ${String(index + 1)}: ${found}`);
    }
    return rule;
  });
  const characters = rules.reduce((sum, { charset }) => sum + charset.length, 0);
  if (characters > CHARACTERS_MAX)
    throw badRequest(
      `invalid password policy: expected at most ${String(CHARACTERS_MAX)} characters in all charsets, found ${String(characters)}`,
    );
  return { length, rules };
}

/**
 * Of `rule "charset" { … }`; JSON has it as `"rule": [{ "charset": { … } }]`, with or without lists around the objects.
 */
function ruleBodies(item: HclItem): readonly HclObject[] {
  const [type, ...labels] = item.labels;
  const members =
    type === undefined ? objectsOf(item.value).flatMap(({ items }) => items) : [{ ...item, key: type, labels }];
  return members.flatMap(({ key, labels: more, value, at }) => {
    if (key !== 'charset') throw new ConfigError('policy', at, `unrecognized rule type ${key}: expected charset`);
    if (more.length > 0) throw new ConfigError('policy', at, 'rule: expected one label, "charset"');
    return objectsOf(value);
  });
}

function objectsOf(value: HclValue): readonly HclObject[] {
  const items = value.kind === 'list' ? value.items : [value];
  if (items.length === 0) throw new ConfigError('policy', value.at, 'rule: expected { … }, found an empty list');
  return items.map((item) => {
    if (item.kind !== 'object') throw new ConfigError('policy', item.at, `rule: expected { … }, found ${item.kind}`);
    return item;
  });
}

function charsetRule(body: HclObject, name: string, ignore: IgnoreKey): CharsetRule {
  let charset = '';
  let minChars = 0;
  for (const item of itemsOnce(body, 'policy', memberName)) {
    const { value, at } = item;
    const key = memberName(item.key);
    if (key === 'min-chars') minChars = wholeNumber(item);
    else if (key !== 'charset')
      ignore(`${name}: "${item.key}" has no effect; expected charset and min-chars`, restricts(item.key));
    else if (value.kind === 'string') charset = value.value;
    else throw new ConfigError('policy', at, `${name}: charset: expected a string, found ${value.kind}`);
  }
  if (charset === '') throw new ConfigError('policy', body.at, `${name}: no charset specified`);
  if (!PRINTABLE.test(charset)) throw new ConfigError('policy', body.at, `${name}: non-printable character in charset`);
  // As in Vault, less than none is none.
  return { charset: [...new Set(charset)], minChars: Math.max(0, minChars) };
}

const restricts = (key: string): boolean =>
  protectionOf(key) !== 'none' || isTypoOf(normalizedName(key), normalizedName('min-chars'));

function wholeNumber({ key, value, at }: HclItem): number {
  if (value.kind === 'number' && Number.isSafeInteger(value.value)) return value.value;
  const found = value.kind === 'number' ? value.text : value.kind;
  throw new ConfigError('policy', at, `${key}: expected an integer, found ${found}`);
}
