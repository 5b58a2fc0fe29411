import { DatabaseFailure } from '../driver/database-driver.ts';

const URI =
  /^postgres(?:ql)?:\/\/(?:(?<userinfo>[^/?#]*)@)?(?<hosts>[^/?#]*)(?:\/(?<database>[^?#]*))?(?:\?(?<query>[^#]*))?$/;
const PAIR = /\s*([A-Za-z_]\w*)\s*=\s*('((?:\\.|[^'\\])*)'|((?:\\.|[^\s'\\])*))(?=\s|$)/y;
const SECRET = /^(ssl)?password$/i;

export type Parameters = Map<string, string>;

/** Where a password stands in a connection string: it is what is read there, and what is not shown. */
interface SecretPlace {
  readonly value: string;
  readonly start: number;
  readonly end: number;
}

interface ReadString {
  readonly parameters: Parameters;
  readonly secrets: readonly SecretPlace[];
}

export function wrongUrl(text: string): DatabaseFailure {
  return new DatabaseFailure('settings', `connection_url: ${text}`);
}

/**
 * Reads a connection string in either form, `postgresql://…` or `host=… user=…`
 * (https://www.postgresql.org/docs/current/libpq-connect.html#LIBPQ-CONNSTRING).
 *
 * @throws DatabaseFailure `settings`
 */
export function readConnectionString(text: string): ReadString {
  return /^postgres(ql)?:\/\//.test(text) ? readUri(text) : readPairs(text);
}

/** The connection string as it may be shown: a password that stands in it is replaced by `xxxxx`. */
export function withoutPassword(text: string): string {
  let shown = '';
  let at = 0;
  for (const { value, start, end } of secretsOf(text)) {
    if (value === '{{password}}' || value === '') continue;
    shown += `${text.slice(at, start)}xxxxx`;
    at = end;
  }
  return shown + text.slice(at);
}

/** Nothing is shown of a text that makes no sense: any part of it may belong to a password. */
function secretsOf(text: string): readonly SecretPlace[] {
  try {
    return readConnectionString(text).secrets;
  } catch (error) {
    if (error instanceof DatabaseFailure) return [{ value: text, start: 0, end: text.length }];
    throw error;
  }
}

function readUri(text: string): ReadString {
  const groups = URI.exec(text)?.groups;
  if (!groups) throw wrongUrl('expected postgresql://USER:PASSWORD@HOST:PORT/DATABASE?PARAMETERS');
  const { userinfo = '', hosts = '', database = '', query = '' } = groups;
  const parameters: Parameters = new Map();
  const secrets: SecretPlace[] = [];
  const set = (name: string, value: string): void => {
    if (value !== '') parameters.set(name, decoded(value));
  };
  const colon = userinfo.indexOf(':');
  set('user', colon === -1 ? userinfo : userinfo.slice(0, colon));
  if (colon !== -1) {
    set('password', userinfo.slice(colon + 1));
    const start = text.indexOf('//') + 2;
    const value = parameters.get('password') ?? '';
    secrets.push({ value, start: start + colon + 1, end: start + userinfo.length });
  }
  if (userinfo === '' && /:\d/.test(hosts) && database.includes('@'))
    throw wrongUrl('"@" after "/": write %2F for "/" in a password, or %40 for "@" in the name of a database');
  set('dbname', database);
  const places = hosts.split(',').map((place) => /^(\[[^\]]*\]|[^:]*)(?::(\d*))?$/.exec(place));
  if (places.includes(null)) throw wrongUrl('expected hosts as HOST:PORT,HOST:PORT');
  set('host', places.map((place) => place?.[1]?.replace(/^\[|\]$/g, '') ?? '').join());
  if (places.some((place) => place?.[2])) set('port', places.map((place) => place?.[2] ?? '').join());
  let end = text.length - query.length - 1;
  for (const part of query.split('&')) {
    const start = end + 1;
    end = start + part.length;
    const equals = part.indexOf('=');
    if (equals <= 0 && part !== '') throw wrongUrl('expected parameters as NAME=VALUE&NAME=VALUE');
    if (part === '') continue;
    const name = decoded(part.slice(0, equals));
    const written = part.slice(equals + 1);
    // Go's drivers take "+" for a space, and options are full of spaces.
    const value = decoded(name === 'options' ? written.replaceAll('+', ' ') : written);
    parameters.set(name, value);
    if (SECRET.test(name)) secrets.push({ value, start: start + equals + 1, end });
  }
  return { parameters, secrets };
}

function decoded(text: string): string {
  try {
    return decodeURIComponent(text);
  } catch (error) {
    if (error instanceof URIError)
      throw wrongUrl('"%" must be followed by two hexadecimal digits: write %25 for a literal "%"');
    throw error;
  }
}

function readPairs(text: string): ReadString {
  const parameters: Parameters = new Map();
  const secrets: SecretPlace[] = [];
  const pattern = new RegExp(PAIR);
  const all = text.trimEnd();
  while (pattern.lastIndex < all.length) {
    const [, name, written = '', quoted, plain = ''] = pattern.exec(all) ?? [];
    if (name === undefined) throw wrongUrl('expected postgresql://… or NAME=VALUE NAME=VALUE');
    const value = (quoted ?? plain).replace(/\\(.)/g, '$1');
    parameters.set(name, value);
    const end = pattern.lastIndex;
    if (SECRET.test(name)) secrets.push({ value, start: end - written.length, end });
  }
  return { parameters, secrets };
}
