import { badRequest, refuseLargeJson } from '@coffer/sdk';
import type { Warn } from '@coffer/sdk';
import type { Permission, Role } from './role.ts';

type Json = Readonly<Record<string, unknown>>;

/** @throws RequestError for a text that is no map of vhosts */
export function vhostsIn(text: string, warn: Warn): Role['vhosts'] {
  return mapped('vhosts', parsed('vhosts', text), (name, value) =>
    patternsIn(name, value, ['configure', 'write', 'read'], warn),
  );
}

/** @throws RequestError for a text that is no map of vhosts and exchanges */
export function vhostTopicsIn(text: string, warn: Warn): Role['vhostTopics'] {
  return mapped('vhost_topics', parsed('vhost_topics', text), (name, exchanges) =>
    mapped(name, exchanges, (exchange, value) => patternsIn(exchange, value, ['write', 'read'], warn)),
  );
}

function parsed(field: string, text: string): unknown {
  if (text === '') return {};
  refuseLargeJson(text);
  try {
    return JSON.parse(text);
  } catch (error) {
    if (!(error instanceof SyntaxError)) throw error;
    throw badRequest(`failed to unmarshal ${field}: expected a string that contains a JSON object`);
  }
}

function mapped<T>(name: string, value: unknown, to: (name: string, value: unknown) => T): Readonly<Record<string, T>> {
  const entries = Object.entries(objectIn(name, value));
  return Object.fromEntries(entries.map(([key, item]) => [key, to(`${name}: ${JSON.stringify(key)}`, item)]));
}

/** What is left out permits nothing. Names match in any case, as in Vault; a misspelt one draws a warning. */
function patternsIn<K extends keyof Permission>(
  name: string,
  value: unknown,
  kinds: readonly K[],
  warn: Warn,
): Record<K, string> {
  const given = Object.fromEntries(
    Object.entries(objectIn(name, value)).map(([key, item]) => [key.toLowerCase(), item]),
  );
  const other = Object.keys(given).find((key) => !(kinds as readonly string[]).includes(key));
  if (other !== undefined) warn(`${name}: ${JSON.stringify(other)} permits nothing: expected ${kinds.join(', ')}`);
  const patternIn = (kind: K): string => {
    const pattern = given[kind] ?? '';
    if (typeof pattern === 'string') return pattern;
    throw badRequest(`failed to unmarshal ${name}: expected a regular expression as ${kind}`);
  };
  return Object.fromEntries(kinds.map((kind) => [kind, patternIn(kind)])) as Record<K, string>;
}

function objectIn(name: string, value: unknown): Json {
  if (value === null) return {};
  if (typeof value === 'object' && !Array.isArray(value)) return value as Json;
  throw badRequest(`failed to unmarshal ${name}: expected a JSON object`);
}
