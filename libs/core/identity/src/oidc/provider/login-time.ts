import type { TokenEntry, TokenStore } from '@coffer/core-api';

/** Clients choose how deep a tree of tokens is. */
const ANCESTORS_MAX = 256;

/** A token role is left out: it decides by itself which entity its tokens get. */
const isPlainChild = ({ path }: TokenEntry): boolean => path === 'auth/token/create';

/**
 * Returns when the user of a token logged in, in milliseconds since 1970. Creating a child token is no login, so the
 * child has its parent's time. That is undefined if the parent is gone.
 */
export async function loginMsOf(
  tokens: Pick<TokenStore, 'bySaltedId'>,
  token: TokenEntry | undefined,
): Promise<number | undefined> {
  let current = token;
  for (let depth = 0; current && depth < ANCESTORS_MAX; depth++) {
    if (!isPlainChild(current)) return current.createdMs;
    current = current.parent === '' ? undefined : await tokens.bySaltedId(current.parent);
  }
  return undefined;
}
