import type { NewToken, RootOrigin } from '@coffer/core-api';
import { keyPages } from '@coffer/core-records';
import { loopShare } from '@coffer/kernel';
import type { Clock } from '@coffer/kernel';
import { ROOT_NAMESPACE } from '@coffer/sdk';
import type { Reader } from '@coffer/storage';
import { parseToken, tokensOf } from './records.ts';

const PAGE = 256;
/** The check has timed out by then. */
const SEARCH_MS_MAX = 20_000;

/** A token that may do everything, for ever. @param id undefined: a random one */
export const rootToken = (id: string | undefined, origin: RootOrigin): NewToken => ({
  namespace: ROOT_NAMESPACE,
  ...(id === undefined ? {} : { id }),
  policies: ['root'],
  path: `auth/token/${origin}`,
  metadata: null,
  displayName: origin === 'root' ? 'root' : 'token',
  type: 'service',
  ttlSeconds: 0,
  explicitMaxTtlSeconds: 0,
  periodSeconds: 0,
  renewable: false,
  numUses: 0,
  boundCidrs: [],
  role: '',
  entityId: '',
});

/** The salted IDs of the stored root tokens, valid or not. */
export async function findRootTokens({ backend, clock }: { backend: Reader; clock: Clock }): Promise<string[]> {
  const deadlineMs = clock.monotonicMs() + SEARCH_MS_MAX;
  const found: string[] = [];
  for await (const keys of keyPages(backend, tokensOf(ROOT_NAMESPACE.id), PAGE)) {
    await loopShare();
    if (clock.monotonicMs() > deadlineMs) throw new Error('there are too many tokens to search for root tokens');
    for (const record of await Promise.all(keys.map(async (key) => backend.get(key)))) {
      const entry = record && parseToken(record);
      if (entry?.policies.includes('root')) found.push(entry.saltedId);
    }
  }
  return found;
}
