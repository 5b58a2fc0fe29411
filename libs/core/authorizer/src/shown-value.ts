/* What a review may show of a field. `secret` alone cannot decide: it also changes audit entries and responses. */
import type { Field, FieldKind } from '@coffer/sdk';

export const HIDDEN = '[hidden]';

const SCALARS: readonly FieldKind[] = ['int', 'float', 'bool', 'duration', 'signed-duration', 'time', 'comma-ints'];
const FREE_FORM: readonly FieldKind[] = ['map', 'key-values', 'slice', 'any'];

const SECRET_NAMES: readonly RegExp[] = [
  /(^|_)(password|passphrase|secret|secret_id|token|jwt|credentials?|pin|otp|nonce|plaintext|ciphertext)$/,
  /(^|_)(?<!(public|pgp|kms|token)_)key$/,
  /^(code|input|context|associated_data|iv|[hc]mac|signature|state|request|message|args|values?|(cert_)?metadata)$/,
  /^(role_id|role_tag|external_id|(secret_id_)?accessor|connection_ur[il])$/,
];
const ADDRESS_NAME = /(^|_)(ur[il]|endpoint|addr|address|host|server)s?$/;

/** Whether a review shows the field, apart from the credentials that `shownValue` finds in its text. */
export function isShownField(name: string, { secret, kind, spelling, members }: Field<unknown>): boolean {
  // One path declares its bundle non-secret, but a client may send keys there all the same.
  if (secret !== undefined) return !secret && name !== 'pem_bundle';
  if (FREE_FORM.includes(kind)) return members !== undefined;
  return SCALARS.includes(kind) || spelling === 'policy-name' || !SECRET_NAMES.some((names) => names.test(name));
}

function shownText(name: string, text: string): string {
  // A comment that looks like a URL or a key must not hide the statement.
  if (/_(statements|ldif)$/.test(name)) return text;
  if (/PRIVATE KEY|"d"\s*:/.test(text)) return HIDDEN;
  if (!ADDRESS_NAME.test(name))
    return text.replaceAll(/:\/\/[^\s"]+/g, (url) => (/[@?]/.test(url) ? `://${HIDDEN}` : url));
  if (text.includes('@')) return HIDDEN;
  // The path of a webhook's URL is often its credential.
  const secretPart = name === 'url' ? /([?#;]|(?<![:/])\/).+/s : /([?#;]).+/s;
  return text
    .split(/(?=,\s*\w+:\/\/)/)
    .map((url) => url.replace(secretPart, `$1${HIDDEN}`))
    .join('');
}

/** The value with `HIDDEN` in place of all that may be secret. @param declared undefined for an unknown field */
export function shownValue(name: string, declared: Field<unknown> | undefined, value: unknown): unknown {
  if (!declared || !isShownField(name, declared)) return HIDDEN;
  if (typeof value === 'string') return shownText(name, value);
  if (Array.isArray(value)) return value.map((item) => shownValue(name, declared, item));
  if (typeof value !== 'object' || value === null || declared.secret === false) return value;
  const members = new Map(Object.entries(declared.members ?? {}));
  return Object.fromEntries(Object.entries(value).map(([key, item]) => [key, shownValue(key, members.get(key), item)]));
}
