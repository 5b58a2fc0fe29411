import type { PreparedShares, SealStatus } from '@coffer/barrier';
import { badRequest } from '@coffer/sdk';
import type { PresentSeal } from './present-shares.ts';

/** The key of which the shares are changed: the seal's, or the recovery key. */
export interface RekeyTarget extends PresentSeal {
  readonly kind: 'barrier' | 'recovery';
  /** Whether there is no such key yet, so that no holder can agree. */
  isUnheld(): Promise<boolean>;
  prepare(wanted: {
    readonly shares: number;
    readonly threshold: number;
    readonly pgpKeys: readonly string[] | undefined;
  }): Promise<PreparedShares>;
}

export interface RekeyRequest {
  readonly shares: number;
  readonly threshold: number;
  readonly pgpKeys: readonly string[];
  readonly backup: boolean;
  /** The new shares take effect only once enough of them were given back. */
  readonly requireVerification: boolean;
}

/**
 * What a request means for a seal. Where key services guard the seal's key, a new one has no shares to hand out.
 *
 * @throws RequestError for what the seal does not have
 */
export function requestFor(
  kind: RekeyTarget['kind'],
  { recoverySeal }: Pick<SealStatus, 'recoverySeal'>,
  request: RekeyRequest,
): RekeyRequest {
  if (kind === 'recovery' || !recoverySeal) return request;
  if (request.pgpKeys.length > 0) throw badRequest('PGP key encryption not supported when using stored keys');
  if (request.backup) throw badRequest('key backup not supported when using stored keys');
  if (request.requireVerification)
    throw badRequest('requiring verification not supported when rotating the barrier key with recovery keys');
  return { ...request, shares: 1, threshold: 1 };
}
