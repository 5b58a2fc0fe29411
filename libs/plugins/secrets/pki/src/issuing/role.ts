import { onceForEach, parseIsoTime, whenReady } from '@coffer/kernel';
import { badRequest, collection, field, invalidField, parseCidr } from '@coffer/sdk';
import type { Collection, FieldValues } from '@coffer/sdk';
import { der } from '@coffer/x509';
import { checkHashBits, checkedBits } from '../issuers/keys.ts';
import { isChangedOid, rejectChangedOid } from '../names/object-ids.ts';
import { allowedOtherName } from '../names/other-name.ts';
import { policyOf, policyOidOf } from './policy-identifiers.ts';
import { SAME_EXTENDED_USAGES, SAME_KEY_USAGES } from './usages.ts';
import { AFTER_BOUNDS, BEFORE_BOUNDS, timeOf } from './validity.ts';

const none: readonly string[] = [];
const CN_VALIDATIONS: readonly string[] = ['email', 'hostname'];
/** A certificate has the extended key usages of all of these fields together. */
const USAGE_LISTS: readonly string[] = ['ext_key_usage', 'ext_key_usage_oids'];
const USAGE_FLAGS: readonly string[] = ['server_flag', 'client_flag', 'code_signing_flag', 'email_protection_flag'];

/** What a role lets its callers have. They are stored and shown under these names. */
export const roleFields = {
  issuer_ref: field.string('Issuer ID, issuer name, or "default".', { default: 'default' }),
  ttl: field.duration("Default TTL of certificates; 0 for the mount's default.", {
    defaultsToMount: true,
    overriddenBy: ['not_after'],
    default: 0,
  }),
  max_ttl: field.duration("Maximum TTL of certificates; 0 for the mount's maximum.", {
    defaultsToMount: true,
    overriddenBy: ['not_after'],
    default: 0,
  }),
  allow_localhost: field.bool('Allow localhost as a name.', { default: true }),
  allowed_domains: field.commaStrings('Domains for which the role issues certificates.', {
    default: none,
    spelling: 'host',
  }),
  allowed_domains_template: field.bool('Expand identity templates in allowed_domains.', { default: false }),
  allow_bare_domains: field.bool('Allow the domains in allowed_domains themselves.', { default: false }),
  allow_subdomains: field.bool('Allow subdomains of allowed_domains.', { default: false }),
  allow_glob_domains: field.bool('Allow * globs in allowed_domains.', { default: false }),
  allow_wildcard_certificates: field.bool('Allow wildcard certificates.', { default: true }),
  allow_any_name: field.bool('Allow any name.', { default: false }),
  allow_token_displayname: field.bool("Allow the token's display name as a name.", { default: false }),
  enforce_hostnames: field.bool('Require names to be valid host names or email addresses.', { default: true }),
  allow_ip_sans: field.bool('Allow IP SANs.', { default: true }),
  allowed_ip_sans_cidr: field.commaStrings('CIDR blocks allowed in IP SANs; any if empty.', {
    default: none,
    spelling: 'host',
  }),
  allowed_uri_sans: field.commaStrings('Allowed URI SANs; * is a glob.', { default: none, spelling: 'url' }),
  allowed_uri_sans_template: field.bool('Expand identity templates in allowed_uri_sans.', { default: false }),
  allowed_other_sans: field.commaStrings('Allowed custom SANs, as OID;UTF8:value.', {
    default: none,
    spelling: 'other-name',
  }),
  allowed_serial_numbers: field.commaStrings('Allowed subject serial numbers; * is a glob.', { default: none }),
  serial_number_source: field.string(
    "Source of the subject's serial number: json-csr (serial_number, else the CSR) or json (serial_number only).",
    { default: 'json-csr' },
  ),
  allowed_user_ids: field.commaStrings('Allowed subject user IDs; * is a glob.', { default: none }),
  allow_globs_in_identity_templates: field.bool('Treat * in the value of an identity template as a glob.', {
    default: false,
  }),
  server_flag: field.bool('Add the ServerAuth extended key usage.', { overriddenBy: USAGE_LISTS, default: true }),
  client_flag: field.bool('Add the ClientAuth extended key usage.', { overriddenBy: USAGE_LISTS, default: true }),
  code_signing_flag: field.bool('Add the CodeSigning extended key usage.', {
    overriddenBy: USAGE_LISTS,
    default: false,
  }),
  email_protection_flag: field.bool('Add the EmailProtection extended key usage.', {
    overriddenBy: USAGE_LISTS,
    default: false,
  }),
  key_type: field.string('Key type: rsa, ec, ed25519, ml-dsa, or any to accept every type in a CSR.', {
    default: 'rsa',
  }),
  key_bits: field.int('Key size in bits; 0 for the default of the key type.', { default: 0 }),
  parameter_set: field.string('Parameter set of ml-dsa: 44, 65 or 87.'),
  signature_bits: field.int('Hash size of RSA signatures in bits: 256, 384 or 512.', { default: 0 }),
  use_pss: field.bool('Use PSS padding for RSA signatures.', { default: false }),
  key_usage: field.commaStrings('Key usages of certificates.', {
    spelling: 'folded',
    asWritten: true,
    sameValues: SAME_KEY_USAGES,
    default: ['DigitalSignature', 'KeyAgreement', 'KeyEncipherment'],
  }),
  ext_key_usage: field.commaStrings('Extended key usages, by name.', {
    overriddenBy: [...USAGE_FLAGS, 'ext_key_usage_oids'],
    default: none,
    spelling: 'folded',
    asWritten: true,
    sameValues: SAME_EXTENDED_USAGES,
  }),
  ext_key_usage_oids: field.commaStrings('Extended key usages, by OID.', {
    overriddenBy: [...USAGE_FLAGS, 'ext_key_usage'],
    default: none,
    alsoLimitedBy: 'ext_key_usage',
    opaque: true,
  }),
  use_csr_common_name: field.bool('Take the common name from the CSR.', { default: true }),
  use_csr_sans: field.bool('Take the SANs from the CSR.', { default: true }),
  ou: field.commaStrings('Organizational unit (OU) of the subject.', { default: none }),
  organization: field.commaStrings('Organization (O) of the subject.', { default: none }),
  country: field.commaStrings('Country (C) of the subject.', { default: none }),
  locality: field.commaStrings('Locality (L) of the subject.', { default: none }),
  province: field.commaStrings('State or province (ST) of the subject.', { default: none }),
  street_address: field.commaStrings('Street address of the subject.', { default: none }),
  postal_code: field.commaStrings('Postal code of the subject.', { default: none }),
  generate_lease: field.bool('Attach a lease to each certificate. Revoking the lease revokes the certificate.', {
    default: false,
  }),
  no_store: field.bool('Do not store certificates. They cannot then be listed or revoked by serial number.', {
    default: false,
  }),
  no_store_metadata: field.bool('Reject requests that include cert_metadata.', { default: false }),
  require_cn: field.bool('Require a common name.', { default: true }),
  cn_validations: field.commaStrings('Allowed forms of the common name: email, hostname, or disabled.', {
    default: CN_VALIDATIONS,
  }),
  policy_identifiers: field.commaStrings(
    'Certificate policy OIDs, or a JSON list of objects with oid, cps and notice.',
    {
      default: none,
    },
  ),
  basic_constraints_valid_for_non_ca: field.bool('Add Basic Constraints with CA set to false.', { default: false }),
  not_before: field.string('Fixed start of validity in RFC 3339 format.', { default: '' }),
  not_before_bound: field.string(
    'Whether requests may set not_before: permit, forbid, or duration (within not_before_duration).',
    {
      default: 'permit',
    },
  ),
  not_before_duration: field.duration('How far to backdate the start of validity.', { default: 30 }),
  not_after: field.string('Fixed expiry time in RFC 3339 format.', {
    default: '',
    alsoLimitedBy: 'max_ttl',
    opaque: true,
  }),
  not_after_bound: field.string(
    'Which not_after requests may set: ttl-limited (within max_ttl), permit (any), forbid, or a time (within max_ttl, and no later).',
    { default: 'ttl-limited' },
  ),
};

export type Role = FieldValues<typeof roleFields>;

/** A role with the defaults of all settings. */
export const ANY_ROLE = Object.fromEntries(
  Object.entries(roleFields).map(([name, { default: value }]) => [name, value]),
) as Role;

interface StoredRole extends Role {
  /** Without this, a stored `not_after_bound=permit` is a default that nobody chose, and means `ttl-limited`. */
  readonly isPermitChosen?: true;
}

const storedRoles = collection<StoredRole>('role/');

const fromStored = onceForEach(({ isPermitChosen, ...role }: StoredRole): Role => {
  const isFormerDefault = role.not_after_bound === 'permit' && !isPermitChosen;
  return Object.freeze(isFormerDefault ? { ...role, not_after_bound: 'ttl-limited' } : role);
});

const toStored = (role: Role): StoredRole =>
  role.not_after_bound === 'permit' ? { ...role, isPermitChosen: true } : role;

export const roles: Collection<Role> = {
  ...storedRoles,
  get: (view, name) => whenReady(storedRoles.get(view, name), (stored) => stored && fromStored(stored)),
  put: (view, name, role) => storedRoles.put(view, name, toStored(role)),
};

/** For the `ext_key_usage_oids` of a request or a role. @throws RequestError */
export function checkUsageIds(oids: readonly string[]): void {
  for (const oid of oids) {
    if (!der.canonicalObjectId(oid))
      throw badRequest(`"${oid}" could not be parsed as a valid oid for an extended key usage`);
    rejectChangedOid('ext_key_usage_oids', oid);
  }
}

type OidField = 'policy_identifiers' | 'ext_key_usage_oids' | 'allowed_other_sans';

interface RoleOid {
  readonly field: OidField;
  readonly oid: string;
}

/** Returns the OIDs of a role that would be written as other ones. It ignores malformed entries. */
export const invalidOidsOf = onceForEach((role: Pick<Role, OidField>): readonly RoleOid[] => {
  const others = role.allowed_other_sans.includes('*') ? [] : role.allowed_other_sans;
  const oids: readonly RoleOid[] = [
    ...role.policy_identifiers.map((text): RoleOid => ({ field: 'policy_identifiers', oid: policyOidOf(text) })),
    ...role.ext_key_usage_oids.map((oid): RoleOid => ({ field: 'ext_key_usage_oids', oid })),
    ...others.map((text): RoleOid => ({ field: 'allowed_other_sans', oid: text.split(';', 1).join() })),
  ];
  return oids.filter(({ oid }) => isChangedOid(oid));
});

/** Whether callers may name times. @throws RequestError */
function checkBounds({ not_before_bound: begin, not_after_bound: end }: Role): void {
  if (!BEFORE_BOUNDS.includes(begin))
    throw invalidField('not_before_bound', `expected ${BEFORE_BOUNDS.join(', ')}, got "${begin}"`);
  if (!AFTER_BOUNDS.includes(end) && parseIsoTime(end) === undefined)
    throw invalidField('not_after_bound', `expected ${AFTER_BOUNDS.join(', ')} or a time, got "${end}"`);
}

/**
 * Fills in what follows from other settings.
 *
 * @param signsWithRsa whether the role's issuer has an RSA key, or may get one: only those have a choice of hashes
 * @throws RequestError
 */
export function checkedRole(role: Role, signsWithRsa: boolean): Role {
  const { key_type: type, signature_bits: hashBits } = role;
  const isKnown = ['rsa', 'ec', 'ed25519', 'ml-dsa', 'any'].includes(type);
  if (!isKnown) throw badRequest(`unknown key type ${type}`);
  if (role.max_ttl > 0 && role.ttl > role.max_ttl) throw badRequest('"ttl" value must be less than "max_ttl" value');
  checkHashBits(hashBits);
  checkBounds(role);
  if (!['', 'json-csr', 'json'].includes(role.serial_number_source))
    throw invalidField('serial_number_source', `expected json-csr or json, got "${role.serial_number_source}"`);
  for (const name of ['not_before', 'not_after'] as const) if (role[name] !== '') timeOf(name, role[name]);
  const foreign = role.allowed_ip_sans_cidr.find((block) => !block.includes('/') || !parseCidr(block));
  if (foreign !== undefined) throw badRequest(`error parsing allowed_ip_sans_cidr: invalid CIDR address: ${foreign}`);
  const validations = role.cn_validations.map((name) => name.toLowerCase());
  const odd = validations.find((name) => !['email', 'hostname', 'disabled'].includes(name));
  if (odd !== undefined) throw badRequest(`cn_validations value incorrect: unknown type: \`${odd}\``);
  if (validations.includes('disabled') && validations.length > 1)
    throw badRequest('cn_validations value incorrect: `disabled` cannot be combined with other values');
  if (!role.allowed_other_sans.includes('*')) role.allowed_other_sans.forEach(allowedOtherName);
  checkUsageIds(role.ext_key_usage_oids);
  role.policy_identifiers.forEach(policyOf);
  for (const invalid of invalidOidsOf(role)) rejectChangedOid(invalid.field, invalid.oid);
  return {
    ...role,
    issuer_ref: role.issuer_ref || 'default',
    cn_validations: validations.length > 0 ? validations : CN_VALIDATIONS,
    // Terraform sends 2048 with every key type, and expects to read it back.
    key_bits: type === 'ed25519' || type === 'any' ? role.key_bits : checkedBits(role),
    signature_bits: hashBits || (signsWithRsa ? 256 : 0),
    // A lease revokes by number.
    generate_lease: role.generate_lease && !role.no_store,
  };
}
