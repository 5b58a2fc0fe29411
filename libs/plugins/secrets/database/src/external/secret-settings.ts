import { jsonObjectIn } from '@coffer/kernel';
import type { JsonObject } from '@coffer/sdk';
import { maskedText } from './masked-text.ts';

/* Only a plugin knows which of its settings are secret, and it does not say: so this goes by names and forms. */

const SECRET_NAME = new RegExp(
  [
    'passw(or)?d|passphrase|passcode|secret|credential(s|$)|keytab|private_?key|certificate_key|service_account_json|^pem_',
    '(token|key)s?(_(value|data|pem|json|base64))?$',
    '(^|_)(pass|pwd|pw|pin|auth|authorization|bearer|jwt|cookie)$',
  ].join('|'),
);
const PLAIN_NAME = /^(password_authentication|password_policy)$|(^|_)public_key$/;

function isSecret(name: string, value: unknown): boolean {
  const words = name.replace(/(?<=[a-z\d])(?=[A-Z])|[-. ]/g, '_').toLowerCase();
  return typeof value !== 'boolean' && SECRET_NAME.test(words) && !PLAIN_NAME.test(words);
}

/** A copy of a value without its secrets, which are added to `found`. */
function redacted(value: unknown, found: unknown[], setting = ''): unknown {
  if (typeof value === 'string') return redactedText(value, found, setting);
  if (Array.isArray(value)) return value.map((item) => redacted(item, found));
  if (typeof value !== 'object' || value === null) return value;
  return Object.fromEntries(
    Object.entries(value).flatMap(([name, member]: [string, unknown]) => {
      if (!isSecret(name, member))
        return [[name, /^username(_template)?$/.test(name) ? member : redacted(member, found, name)]];
      if (member !== '' && member !== null) found.push(member);
      return [];
    }),
  );
}

function redactedText(text: string, found: unknown[], name: string): string {
  // The command line sends an object as text.
  const object = text.trimStart().startsWith('{') ? jsonObjectIn(text) : undefined;
  if (object) {
    const shown = JSON.stringify(redacted(object, found));
    return shown === JSON.stringify(object) ? text : shown;
  }
  return maskedText(text, name === 'connection_url', found);
}

/** A plugin's configuration as it may be read. */
export const withoutSecretSettings = (config: JsonObject): JsonObject => redacted(config, []) as JsonObject;

/** The secrets in a configuration, at any depth. */
export function secretsIn(config: JsonObject): readonly unknown[] {
  const found: unknown[] = [];
  redacted(config, found);
  return found;
}
