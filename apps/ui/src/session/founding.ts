import { ask } from '../api/ask.ts';

/** What a person wants of the keys of a new cluster. */
export interface KeyWishes {
  readonly shares: number;
  readonly threshold: number;
  /** A public key for each share; none: they come as they are. */
  readonly pgpKeys: readonly string[];
  /** '' for none. */
  readonly rootTokenPgpKey: string;
}

/** What the server says once, and nobody can ask for again. */
export interface NewKeys {
  readonly shares: readonly string[];
  readonly rootToken: string;
}

/**
 * Begins a cluster on this node.
 *
 * @param isRecovery the node unseals itself: people get recovery keys
 * @throws ApiError; where no answer came (status 0), the cluster may have begun all the same
 */
export async function foundCluster(wishes: KeyWishes, isRecovery: boolean): Promise<NewKeys> {
  const { shares, threshold, pgpKeys, rootTokenPgpKey } = wishes;
  const keys = isRecovery
    ? {
        recovery_shares: shares,
        recovery_threshold: threshold,
        ...(pgpKeys.length > 0 ? { recovery_pgp_keys: pgpKeys } : {}),
      }
    : { secret_shares: shares, secret_threshold: threshold, ...(pgpKeys.length > 0 ? { pgp_keys: pgpKeys } : {}) };
  const founded = await ask('POST sys/init', {
    ...keys,
    ...(rootTokenPgpKey === '' ? {} : { root_token_pgp_key: rootTokenPgpKey }),
  });
  const { keys_base64: own, recovery_keys_base64: recovery = [], root_token: rootToken } = founded;
  return { shares: isRecovery ? recovery : own, rootToken };
}
