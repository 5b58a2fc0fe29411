import { parseFrozen, encodeJson } from '@coffer/core-records';
import type { Secret } from '@coffer/kernel';
import { ROOT_NAMESPACE } from '@coffer/sdk';
import type { NodeServices } from './services.ts';

/** There while a new cluster has requests of its configuration to make: the names of those that were made. */
const SEED_RECORD = 'core/seed-progress';
/** A temporary root token ends by itself where its node is lost, in seconds. */
const TOKEN_SECONDS = 3600;

const parseNames = (bytes: Uint8Array): readonly string[] => parseFrozen(bytes) as readonly string[];

/** Undefined where nothing is to be done. */
export async function readSeedProgress({ barrier }: NodeServices): Promise<readonly string[] | undefined> {
  return barrier.getParsed(SEED_RECORD, parseNames);
}

/** @param names undefined: all is done */
export function writeSeedProgress({ transactor }: NodeServices, names: readonly string[] | undefined): Promise<void> {
  return transactor.run((tx) => {
    if (names) tx.put(SEED_RECORD, encodeJson(names));
    else tx.delete(SEED_RECORD);
  });
}

/** Does something with a root token that ends with it. @throws what `work` throws */
export async function withTemporaryRoot<T>(
  { tokens, transactor }: NodeServices,
  displayName: string,
  work: (token: Secret<string>) => Promise<T>,
): Promise<T> {
  const { token, entry } = await transactor.run((tx) =>
    tokens.create(tx, {
      namespace: ROOT_NAMESPACE,
      policies: ['root'],
      path: 'auth/token/create',
      metadata: null,
      displayName,
      type: 'service',
      ttlSeconds: TOKEN_SECONDS,
      explicitMaxTtlSeconds: TOKEN_SECONDS,
      periodSeconds: 0,
      renewable: false,
      numUses: 0,
      boundCidrs: [],
      role: '',
      entityId: '',
    }),
  );
  try {
    return await work(token);
  } finally {
    await tokens.revokeTree(entry.saltedId);
  }
}
