import { parseIsoTime } from '@coffer/kernel';
import { badRequest, collection, field, parseCidr } from '@coffer/sdk';
import type { FieldValues } from '@coffer/sdk';
import { der } from '@coffer/x509';
import { checkHashBits, checkedBits } from '../issuers/keys.ts';
import { otherName } from '../names/other-name.ts';
import { policyOf } from './policy-identifiers.ts';
import { AFTER_BOUNDS, BEFORE_BOUNDS, timeOf } from './validity.ts';

const none: readonly string[] = [];
const CN_VALIDATIONS: readonly string[] = ['email', 'hostname'];

/** What a role lets its callers have. They are stored and shown under these names. */
export const roleFields = {
  issuer_ref: field.string('The issuer: an id, a name, or "default".', { default: 'default' }),
  ttl: field.duration("How long certificates live; the mount's default if 0.", { default: 0 }),
  max_ttl: field.duration("How long they live at most; the mount's maximum if 0.", { default: 0 }),
  allow_localhost: field.bool('Names may be localhost.', { default: true }),
  allowed_domains: field.commaStrings('Domains of names.', { default: none }),
  allowed_domains_template: field.bool('{{identity…}} in allowed_domains stands for its value.', { default: false }),
  allow_bare_domains: field.bool('Names may be these domains themselves.', { default: false }),
  allow_subdomains: field.bool('Names may lie below these domains.', { default: false }),
  allow_glob_domains: field.bool('* in allowed_domains stands for any text.', { default: false }),
  allow_wildcard_certificates: field.bool('Names may begin with *.', { default: true }),
  allow_any_name: field.bool('Any name is allowed.', { default: false }),
  allow_token_displayname: field.bool('The name may be that of the token.', { default: false }),
  enforce_hostnames: field.bool('Names must be those of hosts, or mail addresses.', { default: true }),
  allow_ip_sans: field.bool('Addresses are allowed beside names.', { default: true }),
  allowed_ip_sans_cidr: field.commaStrings('Blocks of such addresses; any if empty.', { default: none }),
  allowed_uri_sans: field.commaStrings('URIs that are allowed beside names; * stands for any text.', { default: none }),
  allowed_uri_sans_template: field.bool('{{identity…}} in allowed_uri_sans stands for its value.', { default: false }),
  allowed_other_sans: field.commaStrings('Other names that are allowed, as OID;UTF8:text.', { default: none }),
  allowed_serial_numbers: field.commaStrings('Serial numbers of subjects; * stands for any text.', { default: none }),
  serial_number_source: field.string(
    "Source of the subject's serial number: json-csr (serial_number, else the CSR) or json (serial_number only).",
    { default: 'json-csr' },
  ),
  allowed_user_ids: field.commaStrings('User ids of subjects; * stands for any text.', { default: none }),
  allow_globs_in_identity_templates: field.bool('Values of templates may hold a * that counts.', { default: false }),
  server_flag: field.bool('Certificates are for servers.', { default: true }),
  client_flag: field.bool('Certificates are for clients.', { default: true }),
  code_signing_flag: field.bool('Certificates are for signing code.', { default: false }),
  email_protection_flag: field.bool('Certificates are for mail.', { default: false }),
  key_type: field.string('rsa, ec, ed25519, ml-dsa, or any for requests that are signed.', { default: 'rsa' }),
  key_bits: field.int('Bits of keys; 0 for the usual ones.', { default: 0 }),
  parameter_set: field.string('Parameter set of ml-dsa: 44, 65 or 87.'),
  signature_bits: field.int('Bits of the hash in signatures by RSA: 256, 384 or 512.', { default: 0 }),
  use_pss: field.bool('RSA signs by PSS.', { default: false }),
  key_usage: field.commaStrings('What keys may do.', {
    default: ['DigitalSignature', 'KeyAgreement', 'KeyEncipherment'],
  }),
  ext_key_usage: field.commaStrings('What certificates are for, by name.', { default: none }),
  ext_key_usage_oids: field.commaStrings('The same, by OID.', { default: none }),
  use_csr_common_name: field.bool('The common name of a request counts.', { default: true }),
  use_csr_sans: field.bool('The other names of a request count.', { default: true }),
  ou: field.commaStrings('Organizational units of subjects.', { default: none }),
  organization: field.commaStrings('Organizations of subjects.', { default: none }),
  country: field.commaStrings('Countries of subjects.', { default: none }),
  locality: field.commaStrings('Towns of subjects.', { default: none }),
  province: field.commaStrings('Provinces of subjects.', { default: none }),
  street_address: field.commaStrings('Streets of subjects.', { default: none }),
  postal_code: field.commaStrings('Postal codes of subjects.', { default: none }),
  generate_lease: field.bool('Certificates have leases, which revoke them.', { default: false }),
  no_store: field.bool('Certificates are not kept, and cannot be revoked by number.', { default: false }),
  no_store_metadata: field.bool('Callers may send no cert_metadata.', { default: false }),
  require_cn: field.bool('A common name is needed.', { default: true }),
  cn_validations: field.commaStrings('What common names are: email, hostname, or disabled.', {
    default: CN_VALIDATIONS,
  }),
  policy_identifiers: field.commaStrings('OIDs of policies; or JSON: a list of objects with oid, cps and notice.', {
    default: none,
  }),
  basic_constraints_valid_for_non_ca: field.bool('Certificates say that they are no authority.', { default: false }),
  not_before: field.string('When certificates begin, as a time.', { default: '' }),
  not_before_bound: field.string('Whether callers may say it: permit, forbid, or no earlier than by duration.', {
    default: 'permit',
  }),
  not_before_duration: field.duration('How long before now they begin.', { default: 30 }),
  not_after: field.string('When they end, as a time.', { default: '' }),
  not_after_bound: field.string('Whether callers may say it: permit, forbid, ttl-limited; or the latest end.', {
    default: 'permit',
  }),
};

export type Role = FieldValues<typeof roleFields>;

/** A role with the defaults of all settings. */
export const ANY_ROLE = Object.fromEntries(
  Object.entries(roleFields).map(([name, { default: value }]) => [name, value]),
) as Role;

export const roles = collection<Role>('role/');

/** @throws RequestError */
export function checkUsageIds(oids: readonly string[]): void {
  const oid = oids.find((text) => !der.isObjectId(text));
  if (oid !== undefined) throw badRequest(`"${oid}" could not be parsed as a valid oid for an extended key usage`);
}

/** Whether callers may name times. @throws RequestError */
function checkBounds({ not_before_bound: begin, not_after_bound: end }: Role): void {
  if (!BEFORE_BOUNDS.includes(begin))
    throw badRequest(`not_before_bound: expected ${BEFORE_BOUNDS.join(', ')}, got "${begin}"`);
  if (!AFTER_BOUNDS.includes(end) && parseIsoTime(end) === undefined)
    throw badRequest(`not_after_bound: expected ${AFTER_BOUNDS.join(', ')} or a time, got "${end}"`);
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
    throw badRequest(`serial_number_source: expected json-csr or json, got "${role.serial_number_source}"`);
  for (const name of ['not_before', 'not_after'] as const) if (role[name] !== '') timeOf(name, role[name]);
  const foreign = role.allowed_ip_sans_cidr.find((block) => !block.includes('/') || !parseCidr(block));
  if (foreign !== undefined) throw badRequest(`error parsing allowed_ip_sans_cidr: invalid CIDR address: ${foreign}`);
  const validations = role.cn_validations.map((name) => name.toLowerCase());
  const odd = validations.find((name) => !['email', 'hostname', 'disabled'].includes(name));
  if (odd !== undefined) throw badRequest(`cn_validations value incorrect: unknown type: \`${odd}\``);
  if (validations.includes('disabled') && validations.length > 1)
    throw badRequest('cn_validations value incorrect: `disabled` stands alone');
  if (!role.allowed_other_sans.includes('*')) role.allowed_other_sans.forEach(otherName);
  checkUsageIds(role.ext_key_usage_oids);
  role.policy_identifiers.forEach(policyOf);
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
