import { jsonObjectIn } from '@coffer/kernel';
import type { JsonObject } from '@coffer/sdk';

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

/** `user:password@host`, with or without a scheme. */
const USER_INFO = /^((?:(?:[\w+.-]+:)+\/\/)?[^:@/]*:(?!\/\/|\w+:\/\/))(.*)(?=@)/s;
const PARAMETER = /((?:passw(?:or)?d|passphrase|pwd|secret|token|key) ?= ?)('[^']*'|"[^"]*"|[^=;&\s][^;&\s]*)/gi;

/** A copy of a value without its secrets, which are added to `found`. */
function redacted(value: unknown, found: unknown[]): unknown {
  if (typeof value === 'string') return redactedText(value, found);
  if (Array.isArray(value)) return value.map((item) => redacted(item, found));
  if (typeof value !== 'object' || value === null) return value;
  return Object.fromEntries(
    Object.entries(value).flatMap(([name, member]: [string, unknown]) => {
      if (!isSecret(name, member))
        return [[name, /^username(_template)?$/.test(name) ? member : redacted(member, found)]];
      if (member !== '' && member !== null) found.push(member);
      return [];
    }),
  );
}

function redactedText(text: string, found: unknown[]): string {
  // The command line sends an object as text.
  const object = text.trimStart().startsWith('{') ? jsonObjectIn(text) : undefined;
  if (object) {
    const shown = JSON.stringify(redacted(object, found));
    return shown === JSON.stringify(object) ? text : shown;
  }
  const hide = (all: string, before: string, secret: string): string => {
    if (/^(|['"]?\{\{password\}\}['"]?)$/.test(secret)) return all;
    found.push(secret);
    return `${before}xxxxx`;
  };
  return text.replace(USER_INFO, hide).replace(PARAMETER, hide);
}

/** A plugin's configuration as it may be read. */
export const withoutSecretSettings = (config: JsonObject): JsonObject => redacted(config, []) as JsonObject;

/** The secrets in a configuration, at any depth. */
export function secretsIn(config: JsonObject): readonly unknown[] {
  const found: unknown[] = [];
  redacted(config, found);
  return found;
}
