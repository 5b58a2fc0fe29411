import { invalidUrl, percentDecoded, urlParts, withoutUrlPassword } from '../driver/url-credentials.ts';

const SYNONYMS: ReadonlyMap<string, string> = new Map(
  Object.entries({
    server: ['data source', 'address', 'network address', 'addr'],
    'user id': ['user', 'uid'],
    password: ['pwd'],
    database: ['initial catalog'],
    'app name': ['application name', 'app'],
    'connection timeout': ['connect timeout', 'timeout'],
    trustservercertificate: ['trust server certificate'],
    hostnameincertificate: ['host name in certificate'],
    servercertificate: ['server certificate'],
    applicationintent: ['application intent'],
    'workstation id': ['wsid'],
  }).flatMap(([name, others]) => others.map((other) => [other, name] as const)),
);

/** `KEY=VALUE;`, where the value may be in double quotes; after `odbc:` in braces, which a placeholder is not. */
const ADO_PAIR = /([^=;]*)=\s*(?:"((?:[^"]|"")*)"\s*(?=;|$)|([^;]*))|[^=;]+/g;
const ODBC_PAIR =
  /([^=;]*)=\s*(?:\{(?!\{\w+\}\}\s*(?:;|$))(\{\{\w+\}\}|(?:[^}]|\}\}){0,512})\}\s*(?=;|$)|([^;]*))|[^=;]+/g;

const keyOf = (text: string): string => {
  const key = text.trim().toLowerCase();
  return SYNONYMS.get(key) ?? key;
};

const isUrl = (text: string): boolean => /^\s*[\w+]+:\/\//.test(text);
const isOdbc = (text: string): boolean => text.startsWith('odbc:');

/**
 * Reads the three forms of Go's driver (https://github.com/microsoft/go-mssqldb#connection-parameters-and-dsn).
 *
 * @returns values by lowercase keys, with their placeholders
 * @throws DatabaseFailure `settings`
 */
export function parametersOf(text: string): Map<string, string> {
  if (isUrl(text)) return urlParameters(text);
  const parameters = new Map<string, string>();
  const pairs = isOdbc(text) ? text.slice('odbc:'.length).matchAll(ODBC_PAIR) : text.matchAll(ADO_PAIR);
  for (const [all, key, quoted, plain = ''] of pairs) {
    if (key === undefined && all.trim() !== '') throw invalidUrl('expected sqlserver://HOST:PORT, or KEY=VALUE;…');
    const unquoted = isOdbc(text)
      ? quoted?.replace(/\{\{\w+\}\}|\}\}/g, (found) => (found === '}}' ? '}' : found))
      : quoted?.replaceAll('""', '"');
    if (key !== undefined) parameters.set(keyOf(key), unquoted ?? plain.trim());
  }
  return parameters;
}

function urlParameters(text: string): Map<string, string> {
  const parts = urlParts(text);
  if (parts?.scheme !== 'sqlserver') throw invalidUrl('expected sqlserver://{{username}}:{{password}}@HOST:PORT');
  if (parts.path.includes('@')) throw invalidUrl('percent-encode special characters in the username and password');
  const server = parts.hosts.replace(
    /(?::(\d*))?$/,
    (_, port = '') => `\\${percentDecoded(parts.path)},${String(port)}`,
  );
  return new Map([
    ['server', server],
    ['user id', percentDecoded(parts.user)],
    ['password', percentDecoded(parts.password)],
    ...[...new URLSearchParams(parts.query)].map(([key, value]) => [keyOf(key), value] as const),
  ]);
}

/** The connection string as it may be shown: a literal password is replaced by `xxxxx`. */
export function withoutPassword(text: string): string {
  const hide = (all: string, key: string | undefined, value: string | undefined): string =>
    key !== undefined && keyOf(key.replace(/^odbc:/, '')) === 'password' && value && value.trim() !== '{{password}}'
      ? `${key}=xxxxx`
      : all;
  if (isUrl(text)) return withoutUrlPassword(text).replace(/(?<=[?&])([^=&?]*)=([^&]*)/g, hide);
  return text.replace(isOdbc(text) ? ODBC_PAIR : ADO_PAIR, (all, key?: string, quoted?: string, plain?: string) =>
    hide(all, key, quoted ?? plain),
  );
}
