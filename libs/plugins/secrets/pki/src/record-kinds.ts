import { isoTime } from '@coffer/kernel';
import {
  CONFIGURATION,
  DERIVED,
  ROLLED_BACK,
  keepDeletion,
  lostAccessRecord,
  lostKeyRecord,
  lostVersions,
  settingsAt,
} from '@coffer/sdk';
import type { CredentialFinder, DifferingRecord, LostObject, LostRecord, RecordKinds } from '@coffer/sdk';
import { pemOf } from '@coffer/x509';
import { accounts, keepAccount } from './acme/accounts.ts';
import type { StoredCertificate } from './inventory/certificate-store.ts';
import { isRevokedAfterRemoval, removedIssuers } from './issuers/authority.ts';
import type { Issuer } from './issuers/issuers.ts';
import { fromSerialKey } from './pki.ts';

const REVOKED = { change: 'revoked', impact: 'access', resolvedBy: { member: 'revokedMs' } } as const;

async function lostCertificate(record: LostRecord): Promise<LostObject | undefined> {
  const [replaced, surviving] = await lostVersions<StoredCertificate>(record);
  const name = fromSerialKey(record.name);
  if (!replaced) {
    if (!record.wasWritten || surviving?.revokedMs !== 0) return undefined;
    const remedy = 'It was probably revoked before its record or its mount was deleted. Revoke it again.';
    return { type: 'certificate', name, ...REVOKED, remedy, expiresMs: surviving.notAfterMs };
  }
  const certificate = pemOf('CERTIFICATE', replaced.certificate);
  const details = { issuer_id: replaced.issuerId, not_after: isoTime(replaced.notAfterMs) };
  const object = { type: 'certificate', name, details, expiresMs: replaced.notAfterMs };
  if (replaced.revokedMs > 0) {
    const repeat = {
      method: 'POST',
      path: 'revoke',
      body: surviving ? { serial_number: name } : { certificate },
    } as const;
    return { ...object, ...REVOKED, remedy: 'Revoke it again.', repeat };
  }
  if (surviving) return undefined;
  const remedy = 'It is valid, and missing from the inventory. To revoke it, send the certificate itself.';
  return { ...object, details: { ...details, certificate }, change: 'created', impact: 'data', remedy };
}

async function lostIssuer(record: LostRecord): Promise<LostObject> {
  const [replaced, surviving] = await lostVersions<Issuer>(record);
  const details = { issuer_name: (surviving ?? replaced)?.name };
  // An issuer is only a certificate. Its key has a record of its own.
  const object = { ...lostKeyRecord('issuer')(record), details, isOnlyCopy: false };
  if (!surviving) return object;
  // A removal of the issuer alone leaves a note, and all revocations.
  const isMountGone = !replaced && !(await record.replaced.getJson(removedIssuers.key(record.name)));
  if (isMountGone) return { ...object, hasLostRevocations: surviving.keyId !== '' };
  const isRevoked = replaced ? replaced.revokedMs > 0 : await isRevokedAfterRemoval(record.replaced, surviving);
  if (!isRevoked || surviving.revokedMs > 0) return object;
  const remedy = 'Revoke it again. That invalidates what it has issued on the new primary, too.';
  const repeatAfterRestore = { method: 'POST', path: `issuer/${record.name}/revoke` } as const;
  return { ...object, ...REVOKED, remedy, repeatAfterRestore };
}

const newCertificate: CredentialFinder = async ({ name, isNew, nowMs, read }) => {
  const stored = isNew ? ((await read()) as StoredCertificate | undefined) : undefined;
  if (!stored || stored.revokedMs > 0 || stored.notAfterMs < nowMs) return undefined;
  const serial = fromSerialKey(name);
  return { text: `certificate ${serial}`, revoke: { method: 'POST', path: 'revoke', body: { serial_number: serial } } };
};

/** A role that was changed may have had `no_store` before. */
const unstoredCertificates: CredentialFinder = async ({ name, isNew, read }) => {
  const role = (await read()) as { readonly no_store: boolean } | undefined;
  return isNew || role?.no_store ? { text: `unstored certificates of the role ${name}` } : undefined;
};

/** An account stays deactivated or revoked, and a key that its client has replaced stays replaced. */
async function keepAccountAccess({ name, replaced, surviving, isDescendant }: DifferingRecord): Promise<void> {
  const present = await accounts.get(replaced, name);
  const saved = await accounts.get(surviving, name);
  if (!isDescendant || !present || !saved) return;
  const { jwk, thumbprint } = present;
  const { status, endedMs } = present.status === 'valid' ? saved : present;
  keepAccount(surviving, name, { ...saved, jwk, thumbprint, status, endedMs }, saved);
}

/** See `EngineType.records`. */
export const records: RecordKinds = {
  config: CONFIGURATION,
  'role/': { describe: lostAccessRecord('role', 'roles/'), credentials: unstoredCertificates, exportedAt: ['roles/'] },
  'cert/': { describe: lostCertificate, credentials: newCertificate, exportedAt: [] },
  'issuer/': { describe: lostIssuer, search: settingsAt('issuer/'), isKeyMaterial: true, exportedAt: ['issuer/'] },
  'key/': { describe: lostKeyRecord('key'), search: settingsAt('key/'), isKeyMaterial: true, exportedAt: ['key/'] },
  'revoked/': DERIVED,
  'end/': DERIVED,
  'config/ends': DERIVED,
  'crl/': DERIVED,
  'crl-piece/': DERIVED,
  'asked-crl/': DERIVED,
  'issuer-ids': DERIVED,
  'tidy/status': DERIVED,
  'acme/nonces': DERIVED,
  'scep/request/': DERIVED,
  'acme/account/': { keep: keepAccountAccess, exportedAt: [] },
  'acme/account-key/': ROLLED_BACK,
  'acme/authorization/': ROLLED_BACK,
  'acme/eab/': { keep: keepDeletion, exportedAt: [] },
  'acme/imported-eab/': ROLLED_BACK,
  'acme/order/': ROLLED_BACK,
  'acme/validation/': ROLLED_BACK,
  'crl-over-limit/': ROLLED_BACK,
  'imported-crl-number/': ROLLED_BACK,
  'metadata/': ROLLED_BACK,
  'removed-issuer/': ROLLED_BACK,
  'removed-revoked-issuer/': ROLLED_BACK,
  'scep/ra/': ROLLED_BACK,
};
