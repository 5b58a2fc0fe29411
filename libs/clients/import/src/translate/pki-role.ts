import { isRawJson } from '@coffer/kernel';
import { secondsOf } from '../go-values.ts';

/** Stored under these names, sent under those. */
const RENAMED: Readonly<Record<string, string>> = {
  allowed_domains_list: 'allowed_domains',
  key_usage_list: 'key_usage',
  extended_key_usage_list: 'ext_key_usage',
  ou_list: 'ou',
  organization_list: 'organization',
  issuer: 'issuer_ref',
};
const DURATIONS: Readonly<Record<string, string>> = {
  ttl_duration: 'ttl',
  max_ttl_duration: 'max_ttl',
  not_before_duration: 'not_before_duration',
};
/** What programs of before 2018 wrote in the place of others. */
const OLDER = new Set(['lease', 'lease_max', 'ttl', 'max_ttl', 'allowed_domains', 'key_usage', 'ou', 'organization']);
/** Vault Community stores it as true in every role, and does not return it. Terraform would plan to change it. */
const HIDDEN = 'no_store_metadata';

interface Block {
  readonly IP: string;
  readonly Mask: string;
}

/** `{"IP":"10.0.0.0","Mask":"/wAAAA=="}` is `10.0.0.0/8`. */
function cidrOf({ IP: address, Mask: mask }: Block): string {
  const ones = [...Buffer.from(mask, 'base64')].reduce(
    (sum, byte) => sum + byte.toString(2).replaceAll('0', '').length,
    0,
  );
  return `${address}/${String(ones)}`;
}

/** A role as it is stored, as the fields of a request. */
export function pkiRole(old: Readonly<Record<string, unknown>>): Readonly<Record<string, unknown>> {
  const fields: [string, unknown][] = [];
  for (const [name, value] of Object.entries(old)) {
    if (value === null || OLDER.has(name) || name === HIDDEN) continue;
    // OpenBao stores its default in every role, and that default lets a request exceed max_ttl.
    if (name === 'not_after_bound' && (value === 'permit' || value === '')) continue;
    if (name in DURATIONS) fields.push([DURATIONS[name] ?? name, secondsOf(value)]);
    else if (name === 'allowed_ip_sans_cidr') fields.push([name, (value as readonly Block[]).map(cidrOf)]);
    else fields.push([RENAMED[name] ?? name, isRawJson(value) ? Number(value.rawJSON) : value]);
  }
  return Object.fromEntries(fields);
}
