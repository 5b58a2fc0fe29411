import { onceForEach } from '@coffer/kernel';
import type { RequestContext } from '@coffer/sdk';
import { extensions, writeOtherNames, writeSubject } from '@coffer/x509';
import type { CertificateRequest, OtherNames } from '@coffer/x509';
import { issueCertificate } from './build-certificate.ts';
import type { Issued } from './build-certificate.ts';
import { keepCertificate } from '../inventory/certificate-store.ts';
import type { CertificateOrder } from '../inventory/certificate-store.ts';
import { chainOf } from '../issuers/issuer-chain.ts';
import { keyIdOf, signerOf } from '../issuers/issuers.ts';
import type { FoundIssuer } from '../issuers/issuers.ts';
import type { Key } from '../issuers/keys.ts';
import { checkNameConstraints } from '../names/check-constraints.ts';
import { refuseEndDots } from '../names/name-forms.ts';
import { rejectChangedRoleOid } from '../names/object-ids.ts';
import { toSerialKey } from '../pki.ts';
import type { Pki } from '../pki.ts';
import { policyOf } from './policy-identifiers.ts';
import { invalidOidsOf } from './role.ts';
import type { Role } from './role.ts';
import { trustedNames } from '../names/subject.ts';
import type { Subject } from '../names/subject.ts';
import { urlExtensions, urlsFor } from '../issuers/urls.ts';
import { checkRoleUsages, usageExtensions } from './usages.ts';
import type { TimeRules, Validity } from './validity.ts';
import {
  EMPTY_NAME_BYTES,
  OTHER_NAMES_ID,
  checkReadable,
  withOtherSans,
  withRequested,
} from './requested-extensions.ts';

/** What a certificate is to say, but for its times and its number. */
export interface Wanted {
  readonly role: Role & TimeRules;
  readonly issuer: FoundIssuer & { readonly key: Key };
  readonly subject: Uint8Array;
  /** SubjectPublicKeyInfo. */
  readonly publicKey: Uint8Array;
  readonly extensions: readonly Uint8Array[];
  /** Hosts and mailboxes that a role has allowed; left out for a CSR that is signed verbatim. */
  readonly names?: readonly string[];
  /** They are those of a request. */
  readonly isVerbatim?: boolean;
  /** It has neither a subject nor other names, which RFC 5280 forbids (section 4.1.2.6). */
  readonly isNameless: boolean;
}

/** What a role says of a certificate besides its names. @throws RequestError as `checkRoleUsages` */
const ofRole = onceForEach((role: Role) => {
  checkRoleUsages(role);
  return [
    ...usageExtensions(role),
    ...(role.basic_constraints_valid_for_non_ca ? [extensions.basicConstraints(false)] : []),
    ...(role.policy_identifiers.length > 0 ? [extensions.policies(role.policy_identifiers.map(policyOf))] : []),
  ];
});

/** A certificate for names that the role allows: `subjectFor` has judged them. */
export function wantedFor(
  role: Role,
  issuer: Wanted['issuer'],
  { parts, names }: Subject,
  publicKey: Uint8Array,
): Wanted {
  const others = writeOtherNames(names);
  const subject = writeSubject(parts);
  const isEmpty = subject.length === EMPTY_NAME_BYTES;
  return {
    role,
    issuer,
    subject,
    publicKey,
    extensions: [...ofRole(role), ...(others ? [extensions.otherNames(others, isEmpty)] : [])],
    names: trustedNames({ parts, names }),
    isNameless: isEmpty && !others,
  };
}

/**
 * A certificate with the subject and the extensions of a request.
 *
 * @param usages where the request names none
 * @param others SANs that are added to those of the request
 */
export function wantedVerbatim(
  role: Wanted['role'],
  usages: Parameters<typeof usageExtensions>[0],
  issuer: Wanted['issuer'],
  sent: CertificateRequest,
  others: OtherNames['others'] = [],
): Wanted {
  const csr = withOtherSans(sent, others);
  const requested = withRequested(usageExtensions(usages), csr, 'request');
  return {
    role,
    issuer,
    subject: csr.subjectDer,
    publicKey: csr.publicKeyDer,
    extensions: role.basic_constraints_valid_for_non_ca
      ? [...requested, extensions.basicConstraints(false)]
      : requested,
    isVerbatim: true,
    isNameless: csr.subjectDer.length === EMPTY_NAME_BYTES && !csr.extensions.has(OTHER_NAMES_ID),
  };
}

/** Signs a certificate, and keeps it unless the role says otherwise. */
export async function signAndKeep(
  { mount }: Pki,
  { role, issuer, subject, publicKey, extensions: own, names = [], isVerbatim }: Wanted,
  validity: Validity,
  { view, offLoop, warn }: Pick<RequestContext, 'view' | 'offLoop' | 'warn'>,
  acme?: CertificateOrder,
): Promise<Issued> {
  // The allowed other SANs matter only to a request that has some, and are checked with it.
  for (const { field, oid } of invalidOidsOf(role))
    if (field !== 'allowed_other_sans') rejectChangedRoleOid(field, oid);
  if (names.some((name) => name.endsWith('.'))) refuseEndDots(names, await chainOf(view, issuer));
  const issued = await issueCertificate(
    mount,
    signerOf(mount, issuer.key, role.signature_bits, role.use_pss),
    {
      issuer: Buffer.from(issuer.certificate.subjectName, 'hex'),
      subject,
      publicKey,
      issuerKeyId: keyIdOf(issuer.certificate, issuer.key),
      validity,
      extensions: [...own, ...urlExtensions(await urlsFor(view, issuer))],
    },
    { offLoop, warn },
  );
  if (isVerbatim) checkReadable(issued.certificate);
  await checkNameConstraints(view, issuer, issued.certificate);
  if (!role.no_store)
    keepCertificate(view, toSerialKey(issued.serial), {
      certificate: issued.certificate,
      issuerId: issuer.id,
      notAfterMs: validity.notAfterMs,
      revokedMs: 0,
      ...(acme ? { acme } : {}),
    });
  return issued;
}
