import { badRequest, collection, field, parameterFault, parseCidr, protectionError } from '@coffer/sdk';
import type { FieldValues, ParameterFault } from '@coffer/sdk';

const none: Readonly<Record<string, string>> = {};

/** As in Vault, these lists are strings. */
const itemsInText = { default: '', commaSeparated: true };

/** What certificates a role gives. They are stored and shown under these names. */
export const caFields = {
  allow_user_certificates: field.bool('Allow user certificates.', { default: false }),
  allow_host_certificates: field.bool('Allow host certificates.', { default: false }),
  allowed_users: field.string('Comma-separated usernames that may be requested; * for any.', itemsInText),
  allowed_users_template: field.bool('Expand identity templates in allowed_users.', { default: false }),
  default_user: field.string('Username to use if the request specifies none.', itemsInText),
  default_user_template: field.bool('Expand identity templates in default_user.', { default: false }),
  allowed_domains: field.string('Comma-separated domains for host certificates; * for any.', {
    ...itemsInText,
    spelling: 'host',
  }),
  allowed_domains_template: field.bool('Expand identity templates in allowed_domains.', { default: false }),
  allow_bare_domains: field.bool('Allow the domains in allowed_domains themselves.', { default: false }),
  allow_subdomains: field.bool('Allow subdomains of allowed_domains.', { default: false }),
  allow_commas_in_identity_templates: field.bool('Allow a template value to expand to several comma-separated names.', {
    default: false,
  }),
  allow_empty_principals: field.bool('Allow certificates without principals, which are valid for any user or host.', {
    default: false,
  }),
  ttl: field.duration("Default TTL of certificates; 0 for the mount's default.", { defaultsToMount: true, default: 0 }),
  max_ttl: field.duration("Maximum TTL of certificates; 0 for the mount's maximum.", {
    defaultsToMount: true,
    default: 0,
  }),
  not_before_duration: field.duration('How far to backdate the start of validity.', { default: 30 }),
  allowed_critical_options: field.string(
    'Critical options that requests may set or override. If empty, they may add any, and override none.',
    itemsInText,
  ),
  default_critical_options: field.keyValues('Critical options of every certificate.', { default: none }),
  allowed_extensions: field.string('Extensions that requests may set; * for any.', itemsInText),
  default_extensions: field.keyValues('Extensions to use if the request sets none.', { default: none }),
  default_extensions_template: field.bool('Expand identity templates in default_extensions.', { default: false }),
  allow_user_key_ids: field.bool('Allow requests to set the key ID, which sshd logs.', { default: false }),
  key_id_format: field.string(
    'Format of the key ID, with {{token_display_name}}, {{role_name}} and {{public_key_hash}}.',
    { default: '' },
  ),
  algorithm_signer: field.string(
    'Signature algorithm for RSA CA keys: rsa-sha2-256, rsa-sha2-512, ssh-rsa, or default.',
    {
      default: 'default',
    },
  ),
  issuer_ref: field.string('Issuer ID, issuer name, or "default".', { default: 'default' }),
};

/** Where one-time passwords of a role lead. */
export const otpFields = {
  cidr_list: field.string('Comma-separated CIDR blocks of the hosts that the role covers.', {
    ...itemsInText,
    spelling: 'host',
  }),
  exclude_cidr_list: field.string('CIDR blocks to exclude from cidr_list.', { ...itemsInText, spelling: 'host' }),
  port: field.int('SSH port of the hosts, returned with each OTP.', { default: 22 }),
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

const EVERY_ADDRESS: readonly string[] = ['0.0.0.0/0', '::/0'];
const SOURCE_ADDRESS = 'to limit where clients connect from, set source-address in default_critical_options';
const MOUNT_TTL = "one-time passwords have the mount's default_lease_ttl, so tune that";

/**
 * Each type of role ignores the other type's fields.
 *
 * @param otpTtlSeconds how long a one-time password lasts. It cannot be renewed, so this is also its maximum.
 * @throws RequestError for the limits among those fields that do not hold anyway
 */
export function rejectIgnoredLimits(
  type: 'ca' | 'otp',
  sent: FieldValues<typeof caFields & typeof otpFields>,
  otpTtlSeconds: number,
): void {
  const faults: ParameterFault[] = [];
  const reject = (name: string, remedy: string): void => {
    faults.push(parameterFault(name, `${name} is not supported by a role of key_type ${type}`, remedy));
  };
  if (type === 'ca') {
    if (namesIn(sent.cidr_list).some((block) => !EVERY_ADDRESS.includes(block))) reject('cidr_list', SOURCE_ADDRESS);
    if (namesIn(sent.exclude_cidr_list).length > 0) reject('exclude_cidr_list', SOURCE_ADDRESS);
  } else {
    for (const name of ['ttl', 'max_ttl'] as const)
      if (sent[name] > 0 && sent[name] < otpTtlSeconds) reject(name, MOUNT_TTL);
    if (Object.keys(sent.default_critical_options).length > 0) reject('default_critical_options', 'use key_type ca');
  }
  if (faults.length > 0) throw protectionError(faults);
}

/** @param what begins the error. @throws RequestError */
export function checkBlocks(text: string, what: string): void {
  const odd = namesIn(text).find((block) => !block.includes('/') || !parseCidr(block));
  if (odd !== undefined) throw badRequest(`failed to validate ${what}: invalid CIDR address: ${odd}`);
}
