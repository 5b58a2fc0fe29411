import { equalInConstantTime } from '@coffer/kernel';
import { badRequest, collection } from '@coffer/sdk';
import type { IdentityDocument } from './identity-document.ts';
import type { Role } from './role.ts';

/**
 * An instance that has logged in. Its document is good for ever and may be read by all its programs: who shows it again
 * must know the nonce of the first login.
 */
export interface KnownInstance {
  /** The folded name of the role. */
  readonly role: string;
  /** '' where the instance gets no further token. */
  readonly nonce: string;
  readonly isOnce: boolean;
  readonly pendingTime: string;
  /** Wall-clock milliseconds, as the two others. */
  readonly createdMs: number;
  readonly updatedMs: number;
  readonly expiresMs: number;
}

/** By the id of the instance. */
export const accessList = collection<KnownInstance>('identity-accesslist/');

/** @param nonce as the client sent it. @throws RequestError for an instance that may not log in again */
export function checkAgain(
  known: KnownInstance,
  { pendingTime }: IdentityDocument,
  nonce: string | undefined,
  { allowsMigration }: Pick<Role, 'allowsMigration'>,
): void {
  if (known.isOnce || nonce === '') throw badRequest('reauthentication is disabled');
  const [shownMs, knownMs] = [Date.parse(pendingTime), Date.parse(known.pendingTime)];
  if (!equalInConstantTime(nonce ?? '', known.nonce)) {
    if (!allowsMigration) throw badRequest('client nonce mismatch');
    if (shownMs <= knownMs) throw badRequest('client nonce mismatch and instance meta-data incorrect');
  }
  if (shownMs < knownMs) throw badRequest('instance meta-data is older than the one used for previous login');
}
