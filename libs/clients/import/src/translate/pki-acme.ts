import { secondsOf, timeOf } from '../go-values.ts';
import { parseEntry } from '../source/unpack.ts';
import type { Entries } from './entries.ts';
import type { Found, Step } from './found.ts';

type Data = Readonly<Record<string, unknown>>;

interface OldConfig extends Data {
  readonly enabled: boolean;
  readonly challenge_permitted_ip_ranges?: readonly string[] | null;
}

interface OldEab {
  readonly 'key-id': string;
  /** In base64. */
  readonly 'private-bytes': string;
  readonly 'acme-directory': string;
  readonly 'created-on': string;
}

interface OldAccount {
  readonly status: string;
  readonly contact: readonly string[] | null;
  /** JSON, in base64. */
  readonly jwk: string;
  readonly 'acme-directory': string;
  readonly 'account-created-date': string;
  readonly 'account-max-cert-expiry': string;
  readonly 'account-revoked-date': string;
  readonly eab: OldEab | null;
}

interface OldOrder {
  readonly status: string;
  readonly 'cert-serial-number': string;
}

/** @returns the IDs of accounts, by the serial numbers of the certificates that they ordered */
export async function* acmeOf(entries: Entries, base: string): AsyncGenerator<Found, ReadonlyMap<string, string>> {
  const config = await entries.json<OldConfig>('config/acme');
  if (config) yield configStep(base, config);
  if (config?.enabled && !config.challenge_permitted_ip_ranges?.length)
    yield {
      left: 'ACME validation of private addresses',
      why: 'Coffer validates challenges only at public addresses by default, so hosts on private networks cannot renew their certificates',
      remedy: `List those networks in allowed_internal_addresses at ${base}config/acme.`,
    };
  const accountIds = new Map<string, string>();
  for await (const [name, entry] of entries.each<OldAccount & OldOrder>('acme/accounts/')) {
    const [id = '', kind] = name.split('/');
    if (kind === undefined) yield accountStep(base, id, entry);
    else if (kind !== 'orders') continue;
    else if (entry['cert-serial-number']) accountIds.set(entry['cert-serial-number'].replaceAll(':', '-'), id);
    else yield { left: 'open ACME orders', why: 'clients create a new order', unneeded: true };
  }
  for await (const [id, eab] of entries.each<OldEab>('acme/eab/')) yield eabStep(base, id, eab);
  return accountIds;
}

const configStep = (base: string, config: OldConfig): Step => ({
  what: 'settings',
  path: `${base}config/acme`,
  body: {
    enabled: config.enabled,
    // Vault stores it under this name.
    allowed_issuers: config['allowed_issuers='] ?? config.allowed_issuers,
    allowed_roles: config.allowed_roles,
    allow_role_ext_key_usage: config.allow_role_ext_key_usage,
    default_directory_policy: config.default_directory_policy,
    dns_resolver: config.dns_resolver,
    eab_policy: config.eab_policy_name,
    max_ttl: secondsOf(config.max_ttl) || undefined,
    challenge_permitted_ip_ranges: config.challenge_permitted_ip_ranges ?? [],
    challenge_excluded_ip_ranges: config.challenge_excluded_ip_ranges ?? [],
  },
  // The remedy above is no conflict, and survives a catch-up.
  seen: { isThere: ({ enabled }) => enabled === true, ignore: ['allowed_internal_addresses'] },
  remove: [],
});

function accountStep(base: string, id: string, account: OldAccount): Step {
  const path = `${base}import/acme-account/${id}`;
  return {
    what: 'ACME accounts',
    path,
    body: {
      directory: account['acme-directory'],
      jwk: parseEntry(Buffer.from(account.jwk, 'base64')),
      status: account.status,
      contacts: account.contact ?? [],
      created_time: timeOf(account['account-created-date']),
      revoked_time: timeOf(account['account-revoked-date']),
      certificate_expiry: timeOf(account['account-max-cert-expiry']),
      eab_id: account.eab?.['key-id'],
      eab_created_time: timeOf(account.eab?.['created-on']),
    },
    seen: { path: `${base}acme/mgmt/account/keyid/${id}` },
    remove: [{ method: 'DELETE', path }],
  };
}

const eabStep = (base: string, id: string, eab: OldEab): Step => ({
  what: 'ACME EAB keys',
  id: `${base}eab/${id}`,
  path: `${base}import/acme-eab`,
  body: {
    key_id: id,
    directory: eab['acme-directory'],
    key: Buffer.from(eab['private-bytes'], 'base64').toString('base64url'),
    created_time: timeOf(eab['created-on']),
  },
  seen: 'twice',
  remove: [{ method: 'DELETE', path: `${base}eab/${id}` }],
});
