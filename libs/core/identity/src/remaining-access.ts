import { shellWord } from '@coffer/kernel';
import type { NamespaceRef } from '@coffer/sdk';

/** For whoever disables or deletes an entity. It has no counts: finding an entity's tokens means reading them all. */
export function remainingAccess(change: 'disabling' | 'deleting', { path }: NamespaceRef, id: string): string {
  const logins = change === 'deleting' ? ', and its users can log in again' : '';
  const flag = path === '' ? '' : ` -namespace=${shellWord(path)}`;
  return (
    `${change} an entity does not end its leases, or the orphan tokens, secret IDs and certificates that it ` +
    `created${logins}. To see what remains: coffer access remove${flag} ${shellWord(id)}`
  );
}
