import { secondsOf } from '../go-values.ts';
import type { Entries } from './entries.ts';
import type { Found } from './found.ts';
import { accessorOf, leasesOf, oldLeases, unfinishedOperations } from './leases.ts';
import type { OldLease, SecretOf } from './leases.ts';
import { apiPath } from './mount.ts';
import type { MountTranslator, OldMount } from './mount.ts';
import { OF_DIRECTORY, stepsOf } from './plain-settings.ts';
import type { Kind } from './plain-settings.ts';
import { staticAccountFields } from './static-account.ts';
import type { OldStaticAccount } from './static-account.ts';

interface OldStaticRole {
  readonly static_account: OldStaticAccount & { readonly dn: string; readonly last_password?: string };
}

interface OldLibrary {
  readonly service_account_names: readonly string[];
  readonly ttl: unknown;
  readonly max_ttl: unknown;
  readonly disable_check_in_enforcement: boolean;
}

interface OldCheckOut {
  readonly is_available: boolean;
  readonly borrower_entity_id: string;
}

const KINDS: readonly Kind[] = [
  {
    what: 'settings',
    from: 'config',
    to: 'config',
    nested: 'LDAP',
    renamed: OF_DIRECTORY,
    internal: ['last_bind_password', 'last_bind_password_rotation'],
  },
  { what: 'roles', from: 'role/', to: 'role/', durations: ['default_ttl', 'max_ttl'] },
];

export const ldap: MountTranslator = {
  table: 'mounts',
  types: ['ldap'],
  async *translate(entries, mount, _, server) {
    const base = apiPath(mount);
    for (const kind of KINDS) yield* stepsOf(entries, base, kind);
    for await (const [name, { static_account: account }] of entries.each<OldStaticRole>('static-role/'))
      yield {
        what: 'static roles',
        external: true,
        path: `${base}import/static-role/${name}`,
        seen: { path: `${base}static-role/${name}` },
        body: { ...staticAccountFields(account), dn: account.dn, last_password: account.last_password },
      };
    yield* librariesOf(entries, mount, server);
    yield* leasesOf(mount, server, secretOf);
    yield* unfinishedOperations(entries);
  },
};

async function* librariesOf(entries: Entries, mount: OldMount, server: Entries | undefined): AsyncGenerator<Found> {
  const base = apiPath(mount);
  const leases = await latestCheckOuts(mount, server);
  for await (const [name, library] of entries.each<OldLibrary>('library/')) {
    const accounts: object[] = [];
    for (const username of library.service_account_names) {
      const password = await entries.json<string>(`password/${username}`);
      const checkOut = await entries.json<OldCheckOut>(`checkout/${username}`);
      const lease = leases.get(username);
      const borrower = checkOut?.is_available === false && {
        // Without a lease it stays checked out until it is checked in.
        check_out_id: lease?.lease_id ?? 'no-lease',
        entity_id: checkOut.borrower_entity_id,
        accessor: server && lease && (await accessorOf(server, lease)),
      };
      accounts.push({ username, password, ...borrower });
    }
    const path = `${base}import/library/${name}`;
    const ttls = { ttl: secondsOf(library.ttl), max_ttl: secondsOf(library.max_ttl) };
    yield {
      what: 'libraries',
      external: true,
      path,
      body: { accounts, ...ttls, disable_check_in_enforcement: library.disable_check_in_enforcement },
      seen: { path: `${base}library/${name}` },
      remove: [{ method: 'DELETE', path }],
    };
  }
}

/** By account. A check-in leaves its lease behind, so only the latest one can be of the current borrower. */
async function latestCheckOuts(mount: OldMount, server: Entries | undefined): Promise<ReadonlyMap<unknown, OldLease>> {
  const latest = new Map<unknown, OldLease>();
  for await (const lease of oldLeases(mount, server)) {
    const username = lease.secret?.internal_data?.service_account_name;
    const other = latest.get(username);
    if (!other || Date.parse(other.issue_time) < Date.parse(lease.issue_time)) latest.set(username, lease);
  }
  return latest;
}

const secretOf: SecretOf = (old, { lease_id: id }) => {
  if (old.secret_type === 'checkout-creds')
    return { type: 'checkout-creds', internal: { id, library: old.set_name, username: old.service_account_name } };
  if (old.secret_type !== 'creds') return undefined;
  const texts = Object.entries(old.template_data ?? {}).map(([name, value]) => [name, String(value)] as const);
  return {
    type: 'imported-creds',
    internal: { role: old.name, deletionTemplate: old.deletion_ldif, templateData: Object.fromEntries(texts) },
  };
};
