import { numberOf, secondsOf } from '../go-values.ts';
import type { Entries } from './entries.ts';
import type { Found, Step } from './found.ts';
import { leasesOf } from './leases.ts';
import type { InternalOf } from './leases.ts';
import { apiPath } from './mount.ts';
import type { MountTranslator } from './mount.ts';
import { OLDER_NAMES, tokenFields } from './token-parameters.ts';

/** Entries that are stored nearly as a request has them. */
interface Kind {
  readonly what: string;
  /** The beginning of their keys, and of their path. */
  readonly from: string;
  readonly to: string;
  /** `from` is a whole key: others begin with it. */
  readonly isSingle?: true;
  /** A field that holds further fields of the request. */
  readonly nested?: string;
  /** Fields that a request calls otherwise. */
  readonly renamed?: Readonly<Record<string, string>>;
  /** Fields that count nanoseconds. */
  readonly durations?: readonly string[];
  /** Fields that a request has as JSON in a text. */
  readonly inJson?: readonly string[];
  /** They say what tokens are like. */
  readonly ofTokens?: true;
  readonly added?: Readonly<Record<string, unknown>>;
  readonly seen?: Step['seen'];
}

function bodyOf(stored: Readonly<Record<string, unknown>>, kind: Kind): Readonly<Record<string, unknown>> {
  const { [kind.nested ?? '']: inner, ...outer } = stored;
  const old = { ...(inner as object | undefined), ...outer };
  const { renamed = {}, durations = [], inJson = [], ofTokens, added = {} } = kind;
  const sent = (name: string, value: unknown): unknown => {
    if (durations.includes(name)) return secondsOf(value);
    return inJson.includes(name) ? JSON.stringify(value) : value;
  };
  const fields = Object.entries(old)
    .filter(([name, value]) => value !== null && !(ofTokens && (name.startsWith('token_') || OLDER_NAMES.has(name))))
    .map(([name, value]) => [renamed[name] ?? name, sent(name, value)] as const);
  return { ...Object.fromEntries(fields), ...(ofTokens ? tokenFields(old) : {}), ...added };
}

/** Of Vault Enterprise. With a value in one of them, the whole configuration would be rejected. */
const ROTATION_FIELDS = new Set(['rotation_period', 'rotation_schedule', 'rotation_window', 'rotation_policy']);

async function* stepsOf(entries: Entries, base: string, kind: Kind): AsyncGenerator<Found> {
  for await (const [name, old] of entries.each<Readonly<Record<string, unknown>>>(kind.from)) {
    if (kind.isSingle && name !== '') continue;
    const path = base + kind.to + name;
    const all = bodyOf(old, kind);
    if (numberOf(all.rotation_period) > 0 || all.rotation_schedule)
      yield { left: 'schedules of root rotation', why: 'call rotate-root from a job of your own' };
    const body = Object.fromEntries(Object.entries(all).filter(([field]) => !ROTATION_FIELDS.has(field)));
    yield { what: kind.what, path, body, ...(kind.seen ? { seen: kind.seen } : {}) };
  }
}

const translator = (
  table: MountTranslator['table'],
  types: readonly string[],
  kinds: readonly Kind[],
  userOf?: InternalOf,
): MountTranslator => ({
  table,
  types,
  async *translate(entries, mount, _, server) {
    for (const kind of kinds) yield* stepsOf(entries, apiPath(mount), kind);
    if (userOf) yield* leasesOf(mount, server, 'creds', userOf);
  },
});

const ROLES = { what: 'roles', from: 'role/', to: 'role/', ofTokens: true } as const;
const GROUPS = { what: 'groups', from: 'group/', to: 'groups/', renamed: { Policies: 'policies' } } as const;
const OF_DIRECTORY = {
  CaseSensitiveNames: 'case_sensitive_names',
  ClientTLSCert: 'client_tls_cert',
  ClientTLSKey: 'client_tls_key',
  EnableSamaccountnameLogin: 'enable_samaccountname_login',
} as const;

/** Mounts that ask others to do their work: all that they have is settings. */
export const plainSettings: readonly MountTranslator[] = [
  translator(
    'auth',
    ['jwt', 'oidc'],
    [
      // The provider may not let this machine in yet.
      { what: 'settings', from: 'config', to: 'config', added: { skip_jwks_validation: true } },
      { ...ROLES, durations: ['expiration_leeway', 'not_before_leeway', 'clock_skew_leeway', 'max_age'] },
    ],
  ),
  translator(
    'auth',
    ['kubernetes'],
    [
      {
        what: 'settings',
        from: 'config',
        to: 'config',
        renamed: { host: 'kubernetes_host', ca_cert: 'kubernetes_ca_cert' },
      },
      ROLES,
    ],
  ),
  translator(
    'auth',
    ['ldap'],
    [
      {
        what: 'settings',
        from: 'config',
        to: 'config',
        ofTokens: true,
        renamed: OF_DIRECTORY,
        seen: { isThere: ({ userdn, binddn }) => userdn !== '' || binddn !== '' },
      },
      GROUPS,
      { what: 'users', from: 'user/', to: 'users/', renamed: { Policies: 'policies', Groups: 'groups' } },
    ],
  ),
  translator(
    'auth',
    ['cert'],
    [
      {
        what: 'certificates that may log in',
        from: 'cert/',
        to: 'certs/',
        durations: ['OcspThisUpdateMaxAge'],
        ofTokens: true,
        renamed: {
          Name: 'name',
          Certificate: 'certificate',
          DisplayName: 'display_name',
          AllowedNames: 'allowed_names',
          AllowedCommonNames: 'allowed_common_names',
          AllowedDNSSANs: 'allowed_dns_sans',
          AllowedEmailSANs: 'allowed_email_sans',
          AllowedURISANs: 'allowed_uri_sans',
          AllowedOrganizationalUnits: 'allowed_organizational_units',
          AllowedOrganizations: 'allowed_organizations',
          RequiredExtensions: 'required_extensions',
          AllowedMetadataExtensions: 'allowed_metadata_extensions',
          OcspCaCertificates: 'ocsp_ca_certificates',
          OcspEnabled: 'ocsp_enabled',
          OcspServersOverride: 'ocsp_servers_override',
          OcspFailOpen: 'ocsp_fail_open',
          OcspQueryAllServers: 'ocsp_query_all_servers',
          OcspMaxRetries: 'ocsp_max_retries',
          OcspThisUpdateMaxAge: 'ocsp_this_update_max_age',
        },
      },
    ],
  ),
  translator(
    'auth',
    ['radius'],
    [
      { what: 'settings', from: 'config', to: 'config', ofTokens: true },
      { what: 'users', from: 'user/', to: 'users/', renamed: { Policies: 'policies' } },
    ],
  ),
  translator(
    'auth',
    ['kerberos'],
    [
      { what: 'settings', from: 'config', to: 'config', isSingle: true },
      { what: 'settings', from: 'config/ldap', to: 'config/ldap', ofTokens: true, renamed: OF_DIRECTORY },
      GROUPS,
    ],
  ),
  translator(
    'mounts',
    ['ldap', 'openldap'],
    [
      // Static roles and libraries stay: two servers would change the same password in turn.
      { what: 'settings', from: 'config', to: 'config', nested: 'LDAP', renamed: OF_DIRECTORY },
      { what: 'roles', from: 'role/', to: 'role/', durations: ['default_ttl', 'max_ttl'] },
    ],
  ),
  translator(
    'mounts',
    ['kubernetes'],
    [
      { what: 'settings', from: 'config', to: 'config' },
      { what: 'roles', from: 'roles/', to: 'roles/', durations: ['token_default_ttl', 'token_max_ttl'] },
    ],
  ),
  translator(
    'mounts',
    ['rabbitmq'],
    [
      {
        what: 'the connection with its password',
        from: 'config/connection',
        to: 'config/connection',
        added: { verify_connection: false },
        seen: 'never',
      },
      { what: 'settings', from: 'config/lease', to: 'config/lease', durations: ['ttl', 'max_ttl'] },
      { what: 'roles', from: 'role/', to: 'roles/', inJson: ['vhosts', 'vhost_topics'] },
    ],
    ({ secret_type: type, username }) => (type === 'creds' ? { username } : undefined),
  ),
];
