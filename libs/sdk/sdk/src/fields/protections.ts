import { parseTruth, wordsOfName } from '@coffer/kernel';
import type { Field, FieldOptions } from './field.ts';
import { isZeroValue } from './zero-value.ts';

type Protection = NonNullable<FieldOptions<unknown>['protection']>;

/** The safety options of Coffer's routes and of common tools. A client that sends one expects to be protected by it. */
export const SAFETY_OPTIONS: readonly string[] = [
  'check',
  'check_mode',
  'check_only',
  'create_only',
  'dry',
  'dry_run',
  'hold',
  'keep',
  'keep_copies',
  'keep_remote',
  'noop',
  'preview',
  'simulate',
  'validate_only',
  'what_if',
];

/** A name that holds one of these words, or pairs of words, restricts something. */
const LIMIT_WORDS = wordPattern([
  // Lifetimes and counts.
  'ttls?|lifetime|period|expir(y|es?|ation)|not (after|before)|delete version after|(max|min)(imum)?|uses|cas',
  // Permitted clients, addresses and names.
  'bound|cidrs?|polic(y|ies)|(dis)?allowed|deny|denied|permitted|excluded|(allow|deny|white|black|block)list',
  // What a certificate or a ciphertext is good for.
  'key usages?|principals|critical options|associated data',
  // Checks and switches.
  'require[ds]?|enforced?|restrict(ed|ions?)?|lockout|disabled|read only|seal wrap|tls|ssl(mode)?',
]);

/** These make a declared field a limit. They say too little about a name that nobody declared. */
const FIELD_LIMIT_WORDS = wordPattern([
  'lease|increment|rate|threshold|bind|audiences?|scopes?|usages?|boundary',
  'starttls|ca (cert|pem)|verify|verification|ocsp|mfa|revocation statements|local',
  // How much a cleanup spares.
  'safety buffer|retain|retention',
]);

/** A switch with one of these words in its name permits something, so it protects when it is turned off. */
const PERMISSION_WORDS = wordPattern(['allow(ed)?|enabled|exportable|insecure|renewable|skip|disable tls|tls disable']);

/** Where other permissions are unsupported they are not granted, but these hold unless they are turned off. */
const ON_UNLESS_TURNED_OFF: readonly string[] = ['enabled', 'renewable', 'server_flag', 'client_flag'];

function wordPattern(alternatives: readonly string[]): RegExp {
  return new RegExp(`\\b(${alternatives.join('|')})\\b`);
}

const hasWord = (name: string, words: RegExp): boolean => words.test(wordsOfName(name).join(' '));

/**
 * The kind of protection that a field is: the declared one, or else what its name and its other options imply.
 *
 * @param declared undefined for a parameter that nobody declared
 */
export function protectionOf(name: string, declared?: Field<unknown>): Protection {
  if (declared?.protection) return declared.protection;
  if (SAFETY_OPTIONS.includes(name)) return 'safety-option';
  const holdsRestrictions = declared?.spelling === 'cidr' || declared?.spelling === 'policy-name';
  if (holdsRestrictions || declared?.rejected !== undefined) return 'limit';
  if (declared && hasWord(name, FIELD_LIMIT_WORDS)) return 'limit';
  return hasWord(`${name} ${declared?.newerName ?? ''}`, LIMIT_WORDS) ? 'limit' : 'none';
}

/**
 * Whether a client that sends this value for a field counts on being protected by it. Clients send zero values for
 * what the user left out, so these count only where they mean something.
 *
 * @param declared undefined for a parameter that nobody declared
 * @param inEffect the value that the field has without it; undefined if it keeps a stored value, or has none
 */
export function asksForProtection(
  name: string,
  declared: Field<unknown> | undefined,
  value: unknown,
  inEffect: unknown,
): boolean {
  if (value === null || declared?.protection === 'none') return false;
  const protection = protectionOf(name, declared);
  if (declared?.noEffect !== undefined && protection === 'none') return false;
  const truth = truthOf(value);
  const permits = hasWord(name, PERMISSION_WORDS);
  if (truth === false) return inEffect === true || (declared ? permits : ON_UNLESS_TURNED_OFF.includes(name));
  if (protection === 'none' || (truth === true && permits)) return false;
  // `?dry_run` has an empty value.
  if (protection === 'safety-option') return true;
  // As the expected version, 0 says that the object must not exist.
  if (isZero(value)) return hasWord(name, /\bcas\b/) || !isZeroValue(declared?.default);
  return !isZeroValue(value);
}

/** A query string has only text. 0 and 1 are left to the fields that take numbers. */
function truthOf(value: unknown): boolean | undefined {
  if (typeof value === 'boolean') return value;
  return typeof value === 'string' && /^(true|false)$/i.test(value) ? parseTruth(value) : undefined;
}

const isZero = (value: unknown): boolean => value === 0 || (typeof value === 'string' && /^0[smh]?$/.test(value));
