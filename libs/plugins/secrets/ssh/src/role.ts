import { badRequest, collection, field, parseCidr } from '@coffer/sdk';
import type { FieldValues } from '@coffer/sdk';

const none: Readonly<Record<string, string>> = {};

/** What certificates a role gives. They are stored and shown under these names. */
export const caFields = {
  allow_user_certificates: field.bool('Users get certificates.', { default: false }),
  allow_host_certificates: field.bool('Hosts get certificates.', { default: false }),
  allowed_users: field.string('Names of users, with commas between them; * for any.', { default: '' }),
  allowed_users_template: field.bool('{{identity…}} in allowed_users stands for its value.', { default: false }),
  default_user: field.string('The user where none is asked for.', { default: '' }),
  default_user_template: field.bool('{{identity…}} in default_user stands for its value.', { default: false }),
  allowed_domains: field.string('Domains of hosts, with commas between them; * for any.', { default: '' }),
  allowed_domains_template: field.bool('{{identity…}} in allowed_domains stands for its value.', { default: false }),
  allow_bare_domains: field.bool('Hosts may have the names of these domains themselves.', { default: false }),
  allow_subdomains: field.bool('Hosts may lie below these domains.', { default: false }),
  allow_commas_in_identity_templates: field.bool('A value of a template may be several names.', { default: false }),
  allow_empty_principals: field.bool('Certificates may be for any user or host.', { default: false }),
  ttl: field.duration("How long certificates are good; the mount's default if 0.", { default: 0 }),
  max_ttl: field.duration("How long at most; the mount's maximum if 0.", { default: 0 }),
  not_before_duration: field.duration('How long before now they begin.', { default: 30 }),
  allowed_critical_options: field.string('Critical options that callers may set; any if empty.', { default: '' }),
  default_critical_options: field.keyValues('Those that there are where callers set none.', { default: none }),
  allowed_extensions: field.string('Extensions that callers may set; * for any.', { default: '' }),
  default_extensions: field.keyValues('Those that there are where callers set none.', { default: none }),
  default_extensions_template: field.bool('{{identity…}} in their values stands for its value.', { default: false }),
  allow_user_key_ids: field.bool('Callers may choose the id that sshd logs.', { default: false }),
  key_id_format: field.string(
    'That id, with {{token_display_name}}, {{role_name}} and {{public_key_hash}} for their values.',
    { default: '' },
  ),
  algorithm_signer: field.string('How RSA keys sign: rsa-sha2-256, rsa-sha2-512, ssh-rsa, or default.', {
    default: 'default',
  }),
  issuer_ref: field.string('The issuer: an id, a name, or default.', { default: 'default' }),
};

/** Where one-time passwords of a role lead. */
export const otpFields = {
  cidr_list: field.string('Blocks of addresses of hosts, with commas between them.', { default: '' }),
  exclude_cidr_list: field.string('Blocks within these that are left out.', { default: '' }),
  port: field.int('Where sshd listens there; told to callers.', { default: 22 }),
};

export type KeyLengths = Readonly<Record<string, readonly number[]>>;

export type CaRole = FieldValues<typeof caFields> & {
  readonly key_type: 'ca';
  /** By algorithm or family; empty: all keys. */
  readonly allowed_user_key_lengths: KeyLengths;
};

export type OtpRole = FieldValues<typeof otpFields> & {
  readonly key_type: 'otp';
  readonly default_user: string;
  readonly allowed_users: string;
};

export const roles = collection<CaRole | OtpRole>('role/');

/** Of a text with commas. */
export const namesIn = (text: string): readonly string[] =>
  text
    .split(',')
    .map((name) => name.trim())
    .filter((name) => name !== '');

const SIGNERS: readonly string[] = ['default', 'ssh-rsa', 'rsa-sha2-256', 'rsa-sha2-512'];

/** Fills in what follows from other settings. @throws RequestError */
export function checkedCaRole(sent: FieldValues<typeof caFields>, lengths: Readonly<Record<string, unknown>>): CaRole {
  const signer = sent.algorithm_signer === '' ? 'default' : sent.algorithm_signer;
  if (!SIGNERS.includes(signer)) throw badRequest(`unknown algorithm signer "${signer}"`);
  if (!sent.allow_user_certificates && !sent.allow_host_certificates)
    throw badRequest("Either 'allow_user_certificates' or 'allow_host_certificates' must be set to 'true'");
  if (sent.max_ttl !== 0 && sent.ttl > sent.max_ttl)
    throw badRequest('"ttl" value must be less than "max_ttl" when both are specified');
  return {
    ...sent,
    key_type: 'ca',
    allowed_user_key_lengths: lengthsFrom(lengths),
    algorithm_signer: signer,
    issuer_ref: sent.issuer_ref === '' ? 'default' : sent.issuer_ref,
  };
}

function lengthsFrom(sent: Readonly<Record<string, unknown>>): KeyLengths {
  const lengths = Object.entries(sent).map(([name, value]) => {
    const items: readonly unknown[] = typeof value === 'string' ? value.split(',') : [value].flat();
    const numbers = items.map((item) => (typeof item === 'string' && item.trim() !== '' ? Number(item) : item));
    if (!numbers.every((number) => Number.isSafeInteger(number)))
      throw badRequest(`error processing allowed_user_key_lengths: expected numbers of bits for "${name}"`);
    return [name, numbers as readonly number[]] as const;
  });
  return Object.fromEntries(lengths);
}

/** @throws RequestError */
export function checkedOtpRole(sent: Omit<OtpRole, 'key_type'>): OtpRole {
  if (sent.default_user === '') throw badRequest('missing default user');
  const { port } = sent;
  return { ...sent, key_type: 'otp', port: port === 0 ? 22 : port };
}

/** @param what begins the error. @throws RequestError */
export function checkBlocks(text: string, what: string): void {
  const odd = namesIn(text).find((block) => !block.includes('/') || !parseCidr(block));
  if (odd !== undefined) throw badRequest(`failed to validate ${what}: invalid CIDR address: ${odd}`);
}
