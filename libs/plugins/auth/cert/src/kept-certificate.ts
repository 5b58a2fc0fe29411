import { keepCredential } from '@coffer/sdk';
import type { RecordKeeper } from '@coffer/sdk';
import { entries } from './entry.ts';

/**
 * A restore keeps the replaced certificate of a single client. A CA goes back with the role's other settings: with the
 * snapshot's name rules, the present one could accept clients that neither state does.
 */
export const keepClientCertificate: RecordKeeper = keepCredential('client-certificate', entries, (present, saved) => {
  const { isAuthority, certificate, trusted } = present;
  return isAuthority || saved.isAuthority ? undefined : { certificate, trusted };
});
