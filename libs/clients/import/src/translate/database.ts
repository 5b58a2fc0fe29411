import type { Entries } from './entries.ts';
import type { Found } from './found.ts';
import { secondsOf } from '../go-values.ts';
import { leasesOf } from './leases.ts';
import type { InternalOf } from './leases.ts';
import { apiPath } from './mount.ts';
import type { MountTranslator } from './mount.ts';

type Data = Readonly<Record<string, unknown>>;

interface OldConnection {
  readonly plugin_name: string;
  readonly connection_details: Readonly<Record<string, unknown>>;
  readonly allowed_roles: readonly string[] | null;
  readonly root_credentials_rotate_statements: readonly string[] | null;
  readonly password_policy: string;
}

interface OldRole {
  readonly db_name: string;
  readonly statements: Readonly<Record<'creation' | 'revocation' | 'rollback' | 'renewal' | 'rotation', unknown>>;
  readonly default_ttl: unknown;
  readonly max_ttl: unknown;
  readonly credential_type: unknown;
  readonly credential_config: Readonly<Record<string, unknown>> | null;
}

/** By the numbers that are stored. */
const CREDENTIALS = ['password', 'rsa_private_key', 'client_certificate'];

export const database: MountTranslator = {
  table: 'mounts',
  types: ['database'],
  async *translate(entries, mount, _, server) {
    const base = apiPath(mount);
    /** Connections of this cluster that have the name of an old one, and lead to another database. */
    const others = new Set<unknown>();
    const refusal = (name: unknown) => (): string | undefined =>
      others.has(name) ? `the connection "${String(name)}" leads to another database here` : undefined;
    for await (const [name, connection] of entries.each<OldConnection>('config/')) {
      const isThere = ({ connection_details: here }: Data): true => {
        if (placeOf(here as Data) !== placeOf(connection.connection_details)) others.add(name);
        return true;
      };
      const path = `${base}config/${name}`;
      yield { what: 'connections with their passwords', path, body: bodyOf(connection), seen: { isThere } };
    }
    for await (const found of rolesOf(entries, base))
      yield 'left' in found ? found : { ...found, refusal: refusal((found.body as Data).db_name) };
    for await (const found of leasesOf(mount, server, 'creds', userOf))
      yield 'left' in found ? found : { ...found, refusal: refusal(((found.body as Data).internal as Data).dbName) };
  },
  unneeded: () => ({ 'wal/': 'changes that the other server was about to make' }),
};

/** Where a connection leads, without user and password: those here may have been changed since. */
function placeOf({ connection_url: url, host, port }: Data): string {
  const place = String(url ?? '').replace(/^.*@/s, '');
  return [place.replace(/\b(user|password)=('[^']*'|[^\s&]*)/gi, ''), host ?? '', port ?? ''].map(String).join(' ');
}

/** What revokes a user. */
const userOf: InternalOf = (old) =>
  old.secret_type === 'creds'
    ? {
        username: old.username,
        role: old.role,
        dbName: old.db_name,
        revocationStatements: old.revocation_statements ?? [],
        mayComeAgain: false,
      }
    : undefined;

/** The database may be away, or not let this machine in yet: it is asked when it is used. */
const bodyOf = (connection: OldConnection): Readonly<Record<string, unknown>> => ({
  ...connection.connection_details,
  plugin_name: connection.plugin_name,
  allowed_roles: connection.allowed_roles ?? [],
  root_rotation_statements: connection.root_credentials_rotate_statements ?? [],
  password_policy: connection.password_policy,
  verify_connection: false,
});

async function* rolesOf(entries: Entries, base: string): AsyncGenerator<Found> {
  for await (const [name, role] of entries.each<OldRole>('role/')) {
    const { statements } = role;
    yield {
      what: 'roles',
      path: `${base}roles/${name}`,
      body: {
        db_name: role.db_name,
        creation_statements: statements.creation ?? [],
        revocation_statements: statements.revocation ?? [],
        rollback_statements: statements.rollback ?? [],
        renew_statements: statements.renewal ?? [],
        default_ttl: secondsOf(role.default_ttl),
        max_ttl: secondsOf(role.max_ttl),
        credential_type: CREDENTIALS[Number(role.credential_type ?? 0)] ?? role.credential_type,
        credential_config: role.credential_config ?? {},
      },
    };
  }
  for (const key of entries.keys('static-role/')) {
    await entries.json(key);
    yield {
      left: 'static roles',
      why: 'taking one over changes its password at once: write it here when the old server is off',
    };
  }
}
