import type { TokenEntry } from '@coffer/core-api';
import type { ParsingBackend } from '@coffer/storage';
import { parseToken, tokenKey } from './records.ts';

/** Clients choose how deep a tree is: no request follows it further. */
export const ANCESTORS_MAX = 256;

/** The token of this salted id and those above it, as far as they are stored; `ANCESTORS_MAX` at most. */
export async function lineFrom(backend: ParsingBackend, saltedId: string): Promise<readonly TokenEntry[]> {
  const line: TokenEntry[] = [];
  for (let next = saltedId; next !== '' && line.length < ANCESTORS_MAX;) {
    const entry = await backend.getParsed(tokenKey(next), parseToken);
    if (!entry) break;
    line.push(entry);
    next = entry.parent;
  }
  return line;
}
