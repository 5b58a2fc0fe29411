import { isDeepStrictEqual } from 'node:util';
import { badRequest } from '@coffer/sdk';
import type { JsonObject } from '@coffer/sdk';
import type { Connection } from '../connection.ts';
import type { ExternalSettings } from './external.driver.ts';

/** The details of such a connection are the plugin's configuration, with any names and types. */
const configOf = ({ details }: Pick<Connection, 'details'>): JsonObject => details as JsonObject;

/** Undefined for a connection of a built-in driver. */
export function externalSettingsOf(connection: Connection): ExternalSettings | undefined {
  const { external, pluginName: name, verifies, nextPassword } = connection;
  return external && { name, version: external.version, config: configOf(connection), verifies, nextPassword };
}

/** Only the plugin knows which of its settings are secret, and it does not say: so this goes by their names. */
const SECRET_NAME = /password$|secret|token$|private_key|certificate_key|credentials|service_account_json|^pem_/i;

/** The configuration as it may be read. */
export function shownConfig(connection: Connection): JsonObject {
  const shown = Object.entries(configOf(connection)).filter(([name]) => !SECRET_NAME.test(name));
  const url = configOf(connection).connection_url;
  return { ...Object.fromEntries(shown), ...(typeof url === 'string' && { connection_url: withoutPassword(url) }) };
}

/** For `user:password@host`, with or without a scheme, and for `password=…`. */
function withoutPassword(url: string): string {
  const hide = (all: string, before: string, password: string): string =>
    password === '{{password}}' ? all : `${before}xxxxx`;
  return url
    .replace(/^((?:[\w+.-]+:\/\/)?[^:@/]*:(?!\/\/))(.*)(?=@)/s, hide)
    .replace(/\b((?:password|pwd)=)('[^']*'|[^;&\s]*)/gi, hide);
}

/** Settings that do not decide which server gets the password. */
const HARMLESS = /^(password|username_template|max_\w+|\w+_timeout)$/;

const without = (connection: Connection, names: RegExp): JsonObject =>
  Object.fromEntries(Object.entries(configOf(connection)).filter(([name]) => !names.test(name)));

/** Equal for connections to the same server, unless they name it differently. */
export function externalServerOf(connection: Connection): string {
  const { username: _, ...place } = without(connection, HARMLESS);
  void _;
  return JSON.stringify([connection.pluginName, Object.entries(place).sort(([a], [b]) => (a < b ? -1 : 1))]);
}

/**
 * Whether the stored password could get to somebody else. Any unknown setting may be an address. Values are compared
 * as text, since the command line sends `6379` and `"6379"` alike.
 */
export function externalLeadsElsewhere(before: Connection, after: Connection): boolean {
  const textsOf = (connection: Connection): JsonObject =>
    Object.fromEntries(
      Object.entries(without(connection, HARMLESS)).map(([name, value]) => [
        name,
        typeof value === 'string' ? value : JSON.stringify(value),
      ]),
    );
  return before.pluginName !== after.pluginName || !isDeepStrictEqual(textsOf(before), textsOf(after));
}

/** Built-in drivers and plugins differ in the types of their settings. @throws RequestError */
export function refuseOtherKind(before: Connection | undefined, isExternal: boolean): void {
  if (before?.external && !isExternal)
    throw badRequest(
      'plugin_name: the connection uses an external plugin: delete it, and write it again for a built-in driver',
    );
}
