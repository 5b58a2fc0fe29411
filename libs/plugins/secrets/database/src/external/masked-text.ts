import { MASK } from '../masked-value.ts';

/*
 * The syntax of a plugin's connection strings is unknown, and so is where a quoted or escaped secret ends. So this
 * masks all that could belong to one.
 */

type Range = readonly [start: number, end: number];

/** The only parameters whose values are shown. */
const PLAIN_PARAMETERS = [
  'host|hostname|server|address|addr|port|protocol|data source|driver|region|account|warehouse|role',
  'database|dbname|db|initial catalog|schema|keyspace|service_name|sid|replicaset|authsource',
  'user|username|user id|uid|ssl|sslmode|tls|encrypt|timeout|connect_timeout|charset',
  'description|address_list|connect_data|cn|ou|dc',
];
const PLAIN_PARAMETER = new RegExp(`(^|[\\s;&?(,])(${PLAIN_PARAMETERS.join('|')}) ?$`, 'i');
const PLACEHOLDER = /^ ?(['"]?)\{\{(username|password)\}\}\1([\s;&)]|$)/;
const VALUE = /(?:^|=)\s*(?:'([^']*)'|"([^"]*)"|([^;&\s]+))/g;
/** Its scheme, if any, and its user. Oracle separates the password by a slash. */
const BEFORE_PASSWORD = /^(?:(?:[\w+.-]+:)+\/\/)?[^:/]*[:/]/;
/** Oracle's `user/password` for a local database. */
const LOCAL_LOGIN = /^[^:/@=]+\/(?=[^@]+$)/;
/** A private key, or JSON that is no object. */
const OPAQUE = /PRIVATE KEY|"\s*:/;
const CERTIFICATES = /^\s*(-----BEGIN CERTIFICATE-----[\w+/=\s]+-----END CERTIFICATE-----\s*)+$/;

/** From the user to the last `@`. */
function passwordIn(text: string, isUrl: boolean): Range | undefined {
  const at = text.lastIndexOf('@');
  const before = at === -1 ? (isUrl ? LOCAL_LOGIN.exec(text) : null) : BEFORE_PASSWORD.exec(text.slice(0, at));
  if (!before) return undefined;
  const range = [before[0].length, at === -1 ? text.length : at] as const;
  const password = text.slice(...range);
  // `scheme://user@host` has none.
  const isUser = /^\/\/[^:/]*$/.test(password);
  return password === '' || password === '{{password}}' || isUser ? undefined : range;
}

/** From the value of the first parameter that is not known to be plain, to the end. */
function parametersIn(text: string): Range | undefined {
  let start = 0;
  // A value in base64 may end with padding.
  for (const name of text
    .trimEnd()
    .replace(/={1,2}$/, '')
    .split('=')
    .slice(0, -1)) {
    start += name.length + 1;
    if (!PLAIN_PARAMETER.test(name) && !PLACEHOLDER.test(text.slice(start))) return [start, text.length];
  }
  return undefined;
}

function secretRanges(text: string, isUrl: boolean): readonly Range[] {
  if (CERTIFICATES.test(text)) return [];
  if (OPAQUE.test(text)) return [[0, text.length]];
  const [password, rest] = [passwordIn(text, isUrl), parametersIn(text)];
  if (password && rest && rest[0] <= password[1]) return [[Math.min(password[0], rest[0]), text.length]];
  return [password, rest].filter((range) => range !== undefined);
}

/**
 * The text of a setting as it may be read.
 *
 * @param isUrl it is known to be a connection string
 * @param found gets each masked part and the values in it, which an error may quote alone
 */
export function maskedText(text: string, isUrl: boolean, found: unknown[]): string {
  let [shown, at] = ['', 0];
  for (const [start, end] of secretRanges(text, isUrl)) {
    const secret = text.slice(start, end);
    found.push(secret, secret.split('@')[0]);
    for (const [, single, double, plain] of secret.matchAll(VALUE)) found.push(single ?? double ?? plain);
    shown += text.slice(at, start) + MASK;
    at = end;
  }
  return shown + text.slice(at);
}
