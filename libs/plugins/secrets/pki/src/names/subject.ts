import { loopShare, mapSharing } from '@coffer/kernel';
import { IdentityTexts, badRequest, inCidrs } from '@coffer/sdk';
import type { RequestContext } from '@coffer/sdk';
import { addressBytes, addressText, der, unmappedAddress } from '@coffer/x509';
import type { CertificateRequest, OtherNames, SubjectParts } from '@coffer/x509';
import { matchesAny, matchesGlob } from '@coffer/glob';
import { AllowedDomains, isAllowedCommonName, isAllowedName } from './allowed-names.ts';
import { authorizeCsr, sanParameters } from './csr-parameters.ts';
import { asciiHost, hasControls, isDnsName, isUri } from './name-forms.ts';
import { rejectChangedRoleOid } from './object-ids.ts';
import { allowedOtherName, otherName } from './other-name.ts';
import { subjectWarnings } from './subject-warnings.ts';
import type { Role } from '../issuing/role.ts';

/** What a caller says of the subject. */
export interface SentSubject {
  readonly common_name?: string | undefined;
  readonly alt_names?: readonly string[] | undefined;
  readonly ip_sans?: readonly string[] | undefined;
  readonly uri_sans?: readonly string[] | undefined;
  readonly other_sans?: readonly string[] | undefined;
  readonly serial_number?: string | undefined;
  readonly user_ids?: readonly string[] | undefined;
  readonly exclude_cn_from_sans?: boolean | undefined;
}

export interface Subject {
  readonly parts: SubjectParts;
  readonly names: OtherNames;
}

const unique = (names: readonly string[]): readonly string[] => [...new Set(names)];

/** 4 or 16 bytes. @throws RequestError */
function sentAddress(text: string): Buffer {
  const bytes = addressBytes(text);
  if (bytes) return bytes;
  throw badRequest(`the value "${text}" is not a valid IP address`, 'ip_sans');
}

/**
 * The names of a certificate: what the caller says, what the request to sign says where the role lets it, and what the
 * role writes itself.
 *
 * @throws RequestError for what the role does not allow
 */
export async function subjectFor(
  role: Role,
  sent: SentSubject,
  csr: CertificateRequest | undefined,
  context: RequestContext,
): Promise<Subject> {
  const { caller } = context;
  const identity = new IdentityTexts(await caller?.entity());
  const filled = (texts: readonly string[], isTemplate: boolean): readonly string[] =>
    isTemplate ? texts.flatMap((text) => identity.fill(text, role.allow_globs_in_identity_templates) ?? []) : texts;
  const scope = {
    displayName: caller?.displayName ?? '',
    domains: new AllowedDomains(filled(role.allowed_domains, role.allowed_domains_template)),
  };
  const commonName = (csr && role.use_csr_common_name ? csr.subject.commonName : '') || (sent.common_name ?? '');
  if (commonName === '' && role.require_cn)
    throw badRequest(
      'the common_name field is required, or must be provided in a CSR with "use_csr_common_name" set to true, unless "require_cn" is set to false',
    );
  const fromRequest = csr && role.use_csr_sans ? csr.subject : undefined;
  const names = fromRequest ?? namesOf(sent);
  if (commonName !== '' && !isAllowedCommonName(role, scope, commonName))
    throw badRequest(`common name ${commonName} not allowed by this role`);
  // With those that the common name adds: however little is asked of it, a client trusts these.
  const { dnsNames, emails } = withCommonName(names, sent.exclude_cn_from_sans ? '' : commonName);
  for (const [names, what, isMail] of [
    [dnsNames, 'subject alternate name', false],
    [emails, 'email address', true],
  ] as const)
    for (const name of names) {
      // A request says itself of which kind a name is.
      if (name.includes('@') !== isMail || !isAllowedName(role, scope, name))
        throw badRequest(`${what} ${name} not allowed by this role`);
      // There may be thousands of both names and patterns.
      const turn = loopShare();
      if (turn) await turn;
    }
  const by = fromRequest ? 'CSR' : 'the API';
  checkAddresses(role, names.addresses.map(unmappedAddress), by);
  checkUris(filled(role.allowed_uri_sans, role.allowed_uri_sans_template), names.uris, by);
  const requested = (csr && role.use_csr_sans ? csr.otherNames : []).map(({ oid, text }) => {
    if (text === '') throw badRequest(`other SAN of OID ${oid} in the CSR: expected a string`);
    return `${oid};UTF8:${text}`;
  });
  const others = unique([...(sent.other_sans ?? []), ...requested]).map(otherName);
  if (others.length > 0) await checkOthers(role, others);
  const serial = sent.serial_number || (role.serial_number_source === 'json' ? '' : (csr?.subject.serialNumber ?? ''));
  const userIds = sent.user_ids?.length ? sent.user_ids : (csr?.subject.userIds ?? []);
  checkOwnNumbers(role, serial, userIds);
  if (csr)
    authorizeCsr(context, () => ({
      ...(role.use_csr_sans && sanParameters(csr, commonName)),
      common_name: commonName,
      serial_number: serial,
      user_ids: userIds,
    }));
  const requestedParts = { commonName: [commonName], serialNumber: [serial], userId: userIds };
  // The author of the role was warned of its own parts.
  for (const text of subjectWarnings(requestedParts)) context.warn(text);
  return {
    parts: { ...partsOf(role), ...requestedParts },
    names: { dnsNames, emails, addresses: names.addresses, uris: names.uris, others },
  };
}

/** Adds the common name to the SANs of its kind. It comes first unless they list it, and they keep their order. */
export const withCommonName = (
  { dnsNames, emails }: Pick<OtherNames, 'dnsNames' | 'emails'>,
  commonName: string,
): Pick<OtherNames, 'dnsNames' | 'emails'> => {
  const including = (name: string, names: readonly string[]): readonly string[] =>
    names.includes(name) ? names : [name, ...names];
  const host = hostIn(commonName);
  return {
    dnsNames: unique(isDnsName(host) ? including(host, dnsNames) : dnsNames),
    emails: unique(commonName.includes('@') ? including(commonName, emails) : emails),
  };
};

/** The hosts and mailboxes that clients trust a certificate for. They fall back on a common name that is a host. */
export const trustedNames = ({ parts, names }: Subject): readonly string[] => [
  ...names.dnsNames,
  ...names.emails,
  ...(parts.commonName ?? []).map(hostIn).filter(isDnsName),
];

/** One word with other letters is the name of a person rather than that of a host. */
const hostIn = (commonName: string): string => (commonName.includes('.') ? asciiHost(commonName) : commonName);

/** @throws RequestError */
export function namesOf(sent: SentSubject): Omit<OtherNames, 'others'> {
  // Templates leave a comma at the end.
  const names = (sent.alt_names ?? []).filter((name) => name !== '');
  return {
    dnsNames: names.filter((name) => !name.includes('@')).map(asciiHost),
    emails: names.filter((name) => name.includes('@')),
    addresses: (sent.ip_sans ?? []).map(sentAddress),
    uris: sent.uri_sans ?? [],
  };
}

/** What stands in each subject of a role, or of an authority. */
export type FixedParts = Pick<
  Role,
  'country' | 'province' | 'locality' | 'street_address' | 'postal_code' | 'organization' | 'ou'
>;

export const partsOf = (fixed: FixedParts): SubjectParts => ({
  country: unique(fixed.country),
  province: unique(fixed.province),
  locality: unique(fixed.locality),
  streetAddress: unique(fixed.street_address),
  postalCode: unique(fixed.postal_code),
  organization: unique(fixed.organization),
  organizationalUnit: unique(fixed.ou),
});

function checkAddresses(role: Role, addresses: readonly Uint8Array[], by: string): void {
  if (addresses.length === 0) return;
  if (!role.allow_ip_sans)
    throw badRequest(`IP Subject Alternative Names are not allowed in this role, but was provided via ${by}`);
  const odd = addresses.map(addressText).find((text) => !inCidrs(text, role.allowed_ip_sans_cidr));
  if (role.allowed_ip_sans_cidr.length > 0 && odd !== undefined)
    throw badRequest(`IP Subject Alternative Name ${odd} is not allowed by this role`);
}

function checkUris(allowed: readonly string[], uris: readonly string[], by: string): void {
  if (uris.length === 0) return;
  if (allowed.length === 0)
    throw badRequest(`URI Subject Alternative Names are not allowed in this role, but were provided via ${by}`);
  const fits = (uri: string): boolean => isUri(uri) && matchesAny(allowed, uri);
  if (!uris.every(fits))
    throw badRequest(`URI Subject Alternative Names were provided via ${by} which are not valid for this role`);
}

async function checkOthers(role: Role, others: OtherNames['others']): Promise<void> {
  if (others.length === 0 || role.allowed_other_sans.includes('*')) return;
  const allowedNames = role.allowed_other_sans.map(allowedOtherName);
  for (const { oid } of allowedNames) rejectChangedRoleOid('allowed_other_sans', oid);
  const allowedByOid = Map.groupBy(allowedNames, ({ oid }) => der.canonicalObjectId(oid));
  await mapSharing(others, ({ oid, text }) => {
    const allowed = allowedByOid.get(der.canonicalObjectId(oid));
    if (!allowed) throw badRequest(`other SAN OID ${oid} not allowed by this role`);
    if (hasControls(text) || !allowed.some((one) => matchesGlob(one.text, text)))
      throw badRequest(`other SAN ${text} not allowed for OID ${oid} by this role`);
  });
}

function checkOwnNumbers(role: Role, serial: string, userIds: readonly string[]): void {
  if (serial !== '' && !matchesAny(role.allowed_serial_numbers, serial))
    throw badRequest(`serial_number ${serial} not allowed by this role`);
  for (const id of userIds)
    if (!matchesAny(role.allowed_user_ids, id)) throw badRequest(`user_id ${id} is not allowed by this role`);
}
