import { createHash } from 'node:crypto';
import { tokenLike } from '@coffer/core-authorizer';
import type { TokenEntry } from '@coffer/core-api';
import { equalInConstantTime } from '@coffer/kernel';
import type { Secret } from '@coffer/kernel';
import { asSecondary } from '@coffer/replication';
import type { Site, SiteRecord } from '@coffer/replication';
import { ROOT_NAMESPACE } from '@coffer/sdk';

/** One more displaces the oldest. */
const TOKENS_MAX = 16;
const NAME = 'dr-operation-token';

const hashOf = (token: string): string => createHash('sha256').update(token).digest('hex');

/** It may do all that a secondary serves. Like a batch token, it has no record in the token store. */
const entryOf = (hash: string): TokenEntry => ({
  ...tokenLike({ policies: ['root'], entityId: '' }, ROOT_NAMESPACE),
  saltedId: hash,
  path: 'sys/replication/dr/secondary/generate-operation-token',
  displayName: NAME,
  type: 'batch',
  noIdentityPolicies: true,
});

export function findOperationToken(site: SiteRecord | undefined, token: Secret<string>): TokenEntry | undefined {
  const hash = hashOf(token.reveal());
  return site?.operationTokens?.some((known) => equalInConstantTime(known, hash)) ? entryOf(hash) : undefined;
}

function change({ context }: Site, next: (hashes: readonly string[]) => readonly string[]): Promise<void> {
  return context.update((records) => {
    const site = asSecondary(records);
    return { site: { ...site, operationTokens: next(site.operationTokens ?? []) } };
  });
}

/** It lasts until it is deleted, or the site stops being a secondary. @throws ReplicationError */
export const addOperationToken = (site: Site, token: string): Promise<void> =>
  change(site, (hashes) => [...hashes, hashOf(token)].slice(-TOKENS_MAX));

/** @throws ReplicationError */
export const deleteOperationToken = (site: Site, token: string): Promise<void> =>
  change(site, (hashes) => hashes.filter((hash) => hash !== hashOf(token)));
