import type { CredentialState, IssuedCredential } from '@coffer/sdk';
import { certificates } from '../inventory/certificate-store.ts';
import { fromSerialKey, toSerialKey } from '../pki.ts';

const PAGE = 1000;

const unlisted: CredentialState = {
  status: 'unknown',
  remedy: 'it is not stored (no_store, or tidied): unless it has expired, revoke it by its PEM or replace its issuer',
};

/** How incident response finds and revokes a certificate. */
export const issuedCertificate: IssuedCredential = {
  type: 'certificate',
  idField: 'serial_number',
  ids: async ({ view }, after = '') =>
    (await certificates.list(view, '', { after: toSerialKey(after), limit: PAGE })).map(fromSerialKey),
  unlisted,
  async state({ view, nowMs }, serial) {
    const stored = await certificates.get(view, toSerialKey(serial));
    if (!stored) return unlisted;
    return { status: stored.revokedMs === 0 && stored.notAfterMs > nowMs ? 'active' : 'inactive' };
  },
  revocation: (_, serial) => ({ path: 'revoke', data: { serial_number: serial } }),
};
