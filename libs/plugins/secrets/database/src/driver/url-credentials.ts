import { DatabaseFailure } from './database-driver.ts';
import type { ConnectionSettings } from './database-driver.ts';

export const invalidUrl = (text: string): DatabaseFailure => new DatabaseFailure('settings', `connection_url: ${text}`);

/** Call it on a part of a parsed URL, so that no value can change the URL's structure. */
export const withCredentials = (
  text: string,
  { username, password }: Pick<ConnectionSettings, 'username' | 'password'>,
): string =>
  text.replace(/\{\{(?:username|password)\}\}/g, (found) => (found === '{{username}}' ? username : password));

/** @throws DatabaseFailure `settings`, without the text: it may be a password */
export function percentDecoded(text: string): string {
  try {
    return decodeURIComponent(text);
  } catch (error) {
    if (error instanceof URIError) throw invalidUrl('invalid percent-encoding: write % as %25');
    throw error;
  }
}

/** `SCHEME://USER:PASSWORD@HOSTS/PATH?QUERY`, still percent-encoded. */
export interface UrlParts {
  readonly scheme: string;
  readonly user: string;
  readonly password: string;
  readonly hosts: string;
  readonly path: string;
  readonly query: string;
}

/** Unlike `URL`, it keeps placeholders and lists of hosts. @returns undefined for a text that is no URL */
export function urlParts(url: string): UrlParts | undefined {
  const [, scheme, authority = '', path = '', query = ''] =
    /^([\w+]+):\/\/([^/?]*)(?:\/([^?]*))?(?:\?(.*))?$/s.exec(url.trim()) ?? [];
  if (scheme === undefined) return undefined;
  const at = authority.lastIndexOf('@');
  const [user = '', ...password] = authority.slice(0, Math.max(at, 0)).split(':');
  return { scheme, user, password: password.join(':'), hosts: authority.slice(at + 1), path, query };
}

/** The URL as it may be shown: a literal password before the host is replaced by `xxxxx`. */
export const withoutUrlPassword = (url: string): string =>
  url.replace(/^(\s*[\w+]+:\/\/[^:/?]*:)([^/?]+)(?=@)/, (all, before: string, password: string) =>
    password === '{{password}}' ? all : `${before}xxxxx`,
  );

/** @returns undefined unless it is `HOST`, `HOST:PORT` or `[IPV6]:PORT` */
export function hostAndPortOf(text: string, defaultPort: number): { host: string; port: number } | undefined {
  const [, name, digits] = /^(\[[\da-f:.]+\]|[\w.-]+)(?::(\d{1,5}))?$/i.exec(text) ?? [];
  const port = digits === undefined ? defaultPort : Number(digits);
  if (name === undefined || port < 1 || port > 65_535) return undefined;
  return { host: name.replace(/^\[|\]$/g, '').toLowerCase(), port };
}
