/** Errors and warnings in recordings from Vault: only the phrases that clients match are kept and compared. */
import { readFileSync } from 'node:fs';

const PHRASES = readFileSync(new URL('phrases.txt', import.meta.url), 'utf8')
  .split('\n')
  .filter((line) => line !== '' && !line.startsWith('#'));

const KINDS = { errors: 'error', warnings: 'warning' };

/**
 * A response in which each list of messages is one placeholder: `<error>`, or `<error: permission denied; invalid token>`.
 * How many messages there are, and their other words, are each server's own.
 */
export function withoutProse(response) {
  if (response === null || typeof response !== 'object' || Array.isArray(response)) return response;
  const result = { ...response };
  for (const [key, kind] of Object.entries(KINDS)) {
    if (!Array.isArray(result[key]) || result[key].length === 0) continue;
    const text = result[key].join('\n');
    const found = PHRASES.filter((phrase) => text.includes(phrase));
    result[key] = found.length === 0 ? `<${kind}>` : `<${kind}: ${found.join('; ')}>`;
  }
  return result;
}

const phrasesIn = (placeholder) => /^<(?:error|warning)(?:: (.*))?>$/.exec(placeholder)?.[1]?.split('; ') ?? [];

/** Whether a difference is none: both have messages there, and Coffer's hold all of the recorded phrases. */
export function saysEnough({ path, expected, actual }) {
  if (!Object.hasOwn(KINDS, path) || typeof expected !== 'string' || typeof actual !== 'string') return false;
  return phrasesIn(expected).every((phrase) => phrasesIn(actual).includes(phrase));
}

const OWN_WARNING = /^policy ".*" does not exist, so/;

/** Whether the difference is only that Coffer warns of something that Vault accepts silently. */
export const isOwnWarning = ({ path, expected }, body) =>
  path === 'warnings' && !expected && body.warnings?.every((text) => OWN_WARNING.test(text));
