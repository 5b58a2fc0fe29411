import { badRequest } from '@coffer/sdk';
import { parse } from 'yaml';

/** The library takes 5 ms for a thousand characters, on the loop that serves all. */
const LENGTH_MAX = 32 * 1024;

/**
 * A part of an object of Kubernetes, in JSON or YAML.
 *
 * @returns undefined for what is neither
 * @throws RequestError `bad-request` for a text that is too long
 */
export function parseObject(text: string): unknown {
  if (text.length > LENGTH_MAX)
    throw badRequest(`expected at most ${String(LENGTH_MAX)} characters of JSON or YAML, got ${String(text.length)}`);
  try {
    // To look for keys that come twice, it compares each with all others.
    return parse(text, { uniqueKeys: false });
  } catch {
    // The caller says what was expected.
    return undefined;
  }
}
