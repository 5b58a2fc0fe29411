import { shortList } from '@coffer/kernel';
import type { CredentialState, IssuedCredential } from '@coffer/sdk';
import { certificates } from '../inventory/certificate-store.ts';
import { fromSerialKey, toSerialKey } from '../pki.ts';

const PAGE = 1000;
const NAMES_MAX = 5;

const unlisted: CredentialState = {
  status: 'unknown',
  remedy: 'it is not stored (no_store, or tidied): unless it has expired, revoke it by its PEM or replace its issuer',
};

/** How incident response finds and revokes a certificate. */
export const issuedCertificate: IssuedCredential = {
  type: 'certificate',
  idField: 'serial_number',
  serialNumber: (serial) => BigInt(`0x${serial.replaceAll(':', '')}`).toString(),
  ids: async ({ view }, after = '') =>
    (await certificates.list(view, '', { after: toSerialKey(after), limit: PAGE })).map(fromSerialKey),
  unlisted,
  async state({ view, nowMs, certificateLogins }, serial) {
    const stored = await certificates.get(view, toSerialKey(serial));
    if (!stored) return unlisted;
    if (stored.notAfterMs <= nowMs) return { status: 'inactive' };
    const status = stored.revokedMs === 0 ? 'active' : 'inactive';
    if (certificateLogins.length === 0) return { status };
    const remedy =
      `once revoked, it may still log in at ${shortList(certificateLogins, NAMES_MAX)}: ` +
      'where its CA is trusted, load the new CRL or replace the CA, and respond again';
    return { status, remedy };
  },
  revocation: (_, serial) => ({ path: 'revoke', data: { serial_number: serial } }),
};

/** The certificate of an intermediate CA, whose key is elsewhere. */
export const issuedAuthority: IssuedCredential = {
  ...issuedCertificate,
  state: async (...args) => ({
    ...(await issuedCertificate.state(...args)),
    remedy: 'it is a CA, and what it signed is unknown: give every verifier the new CRL, and review certificate logins',
  }),
};
