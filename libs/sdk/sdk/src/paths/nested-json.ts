import { parseExactJson } from '@coffer/kernel';
import { badRequest } from '../errors.ts';

/** Bounds on JSON, of bodies of requests and of texts within them. */
export interface JsonLimits {
  readonly depthMax: number;
  /** Members of all objects and items of all arrays together. */
  readonly membersMax: number;
}

export const DEFAULT_JSON_LIMITS: JsonLimits = { depthMax: 300, membersMax: 500_000 };

/** Of JSON within one text field. A body may hold many such texts. */
const NESTED_MEMBERS_MAX = 50_000;

const QUOTE = 0x22;
const COMMA = 0x2c;
const BACKSLASH = 0x5c;

/**
 * JSON within a text field: the bounds on bodies saw one text there. Deeper values would run recursions over them out
 * of stack, and to parse millions of members takes as many seconds. Numbers stay as they were sent, as in bodies.
 *
 * @returns undefined for what is no JSON, nested too deeply or has too many members
 */
export function parseNestedJson(text: string): unknown {
  if (isTooMuch(text)) return undefined;
  try {
    return parseExactJson(text);
  } catch (error) {
    if (error instanceof SyntaxError) return undefined;
    throw error;
  }
}

/**
 * For engines that take JSON in a text, and parse it by themselves.
 *
 * @throws RequestError `bad-request` for a text that `parseNestedJson` would not parse for its size
 */
export function refuseLargeJson(text: string): void {
  if (!isTooMuch(text)) return;
  const [members, levels] = [String(NESTED_MEMBERS_MAX), String(DEFAULT_JSON_LIMITS.depthMax)];
  throw badRequest(`JSON in a string field: expected at most ${members} members and ${levels} levels of nesting`);
}

function isTooMuch(text: string): boolean {
  let depth = 0;
  let members = 0;
  for (let at = 0; at < text.length; at++) {
    const code = text.charCodeAt(at);
    if (code === QUOTE) {
      for (at++; at < text.length && text.charCodeAt(at) !== QUOTE; at++) if (text.charCodeAt(at) === BACKSLASH) at++;
    } else if (code === 0x7b || code === 0x5b) {
      if (++depth > DEFAULT_JSON_LIMITS.depthMax || ++members > NESTED_MEMBERS_MAX) return true;
    } else if (code === 0x7d || code === 0x5d) depth--;
    else if (code === COMMA && ++members > NESTED_MEMBERS_MAX) return true;
  }
  return false;
}
