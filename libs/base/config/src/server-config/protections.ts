import { ConfigError } from '@coffer/hcl';
import type { HclValue } from '@coffer/hcl';
import { isTypoOf, normalizedName, parseTruth, wordsOfName } from '@coffer/kernel';
import type { ConfigNote } from './reader.ts';

/** A setting that has one of these words, or pairs of words, in its name protects something. */
const PROTECTION_WORDS = wordPattern([
  // Connections.
  'tls|ssl(mode)?|ca|ciphers?|verify|client cert|x forwarded for|proxy protocol',
  // What a listener serves, and to whom.
  'require[ds]?|authorized|allowed|disallow|deny|(allow|deny|white|black)list|cidrs?|chroot|redact|metrics only',
  'unauthed|max (request|json|token)|lockout|ttl',
  // Data and its records.
  'audit|seals?|entropy|encrypt(ion)?',
  // An agent's files.
  'perms?|permissions?|mode|owner|user|group|uid|gid|sandbox|wrap(ping)?|dh|aad|after reading|missing key',
]);

/** Ignoring a setting with one of these words keeps a protection. */
const PERMISSION_WORDS = wordPattern(['skip|insecure|tls disable$|unauthenticated']);

function wordPattern(alternatives: readonly string[]): RegExp {
  return new RegExp(`\\b(${alternatives.join('|')})\\b`);
}

function isProtectionName(name: string): boolean {
  const words = wordsOfName(name).join(' ');
  return PROTECTION_WORDS.test(words) && !PERMISSION_WORDS.test(words);
}

interface Unsupported {
  /** The only value that asks for the protection. Default: all but false, 0 and "". */
  readonly value?: string;
  readonly remedy: string;
}

const WHOLE_API = 'every listener serves the whole API: remove it, and limit the paths in a reverse proxy';

/** The protections among the known settings without effect. */
const UNSUPPORTED: ReadonlyMap<string, Unsupported> = new Map(
  Object.entries({
    audit: { remedy: 'remove it, and enable the device with "coffer audit enable" or in an initialize block' },
    disallow_metrics: { remedy: 'remove it: sys/metrics needs a token unless the listener opens it' },
    max_request_json_memory: { remedy: 'use max_request_size instead' },
    max_request_json_strings: { remedy: 'use max_json_token instead' },
    metrics_only: { remedy: WHOLE_API },
    require_request_header: { remedy: 'only the listeners of an agent or a proxy check the header: remove it' },
    role: { value: 'metrics_only', remedy: WHOLE_API },
    tls_key_exchange_preferences: { remedy: 'the key exchange cannot be configured: remove it' },
    unsafe_allow_api_audit_creation: { value: 'false', remedy: 'remove it, and deny sys/audit in policies' },
    unsafe_cross_namespace_identity: { value: 'false', remedy: 'a group may have members from above: remove it' },
  }),
);

/** Undefined for a block or a list. */
function textOf(value: HclValue): string | undefined {
  if (value.kind === 'null') return '';
  if (value.kind === 'number') return value.text;
  return value.kind === 'string' || value.kind === 'bool' ? String(value.value) : undefined;
}

/** Generated files spell out the settings that are off. */
const isOff = (text: string | undefined): boolean => text === '' || (text !== undefined && parseTruth(text) === false);

/** @returns what to do if a known setting without effect asks for a protection */
export function remedyForUnsupported(key: string, value: HclValue): string | undefined {
  const unsupported = UNSUPPORTED.get(key);
  if (!unsupported) return undefined;
  const text = textOf(value);
  if (unsupported.value === undefined) return isOff(text) ? undefined : unsupported.remedy;
  const isAsked = unsupported.value === 'false' ? parseTruth(text ?? '') === false : text === unsupported.value;
  return isAsked ? unsupported.remedy : undefined;
}

/**
 * @param value its text, if it is no block or list
 * @param known the settings that its block may have
 * @returns what to do if an unknown setting asks for a protection: it is misspelt, misplaced or unsupported
 */
export function remedyForUnknown(key: string, value: HclValue | string, known: Iterable<string>): string | undefined {
  if (isOff(typeof value === 'string' ? value : textOf(value))) return undefined;
  const sent = normalizedName(key);
  const meant = [...known].find((name) => name !== key && isTypoOf(sent, normalizedName(name)));
  if (meant !== undefined && isProtectionName(meant)) return `did you mean ${meant}?`;
  if (!isProtectionName(key)) return undefined;
  return UNSUPPORTED.get(key)?.remedy ?? 'it is unknown in this block: correct, move or remove it';
}

/** The error for a note with `isProtection`. */
export const ignoredProtectionOf = ({ key, file, position, reason = 'remove it' }: ConfigNote): ConfigError =>
  new ConfigError(file, position, `the protection "${key}" takes no effect: ${reason}`);

/** @throws ConfigError for the first protection among the notes */
export function refuseIgnoredProtections(notes: readonly ConfigNote[]): void {
  const note = notes.find(({ isProtection }) => isProtection);
  if (note) throw ignoredProtectionOf(note);
}
