import type { Entries } from './entries.ts';
import { unlessSet } from './found.ts';
import type { Found } from './found.ts';
import { GROUPS, USERS } from './mappings.ts';
import { apiPath } from './mount.ts';
import type { MountTranslator } from './mount.ts';
import { OF_DIRECTORY, stepsOf } from './plain-settings.ts';
import type { Kind } from './plain-settings.ts';

/** Entries that need more than a `Kind` can say. @param base the API path of the mount */
type Steps = (entries: Entries, base: string) => AsyncIterable<Found>;

const method = (types: readonly string[], ...kinds: readonly (Kind | Steps)[]): MountTranslator => ({
  table: 'auth',
  types,
  async *translate(entries, mount) {
    const base = apiPath(mount);
    for (const kind of kinds) yield* typeof kind === 'function' ? kind(entries, base) : stepsOf(entries, base, kind);
  },
});

const CONFIG = { what: 'settings', from: 'config', to: 'config', isSingle: true } as const;
const ROLES = { what: 'roles', from: 'role/', to: 'role/', ofTokens: true } as const;

interface OldCrl {
  readonly cdp: { readonly url: string } | null;
  readonly serials: object | null;
}

async function* crls(entries: Entries, base: string): AsyncGenerator<Found> {
  for await (const [name, { cdp, serials }] of entries.each<OldCrl>('crls/'))
    yield {
      what: 'CRLs',
      restricts: true,
      path: `${base}import/crls/${name}`,
      seen: { path: `${base}crls/${name}` },
      body: { serials: Object.keys(serials ?? {}), url: cdp?.url },
    };
}

async function* githubMappings(entries: Entries, base: string): AsyncGenerator<Found> {
  for await (const [name, { value }] of entries.each<{ readonly value?: string }>('struct/map/'))
    yield {
      what: 'team and user mappings',
      restricts: true,
      path: `${base}map/${name}`,
      body: { value },
      replace: 'overwrite',
      seen: { isThere: (data) => unlessSet.isThere?.({ value: data.value ?? '' }) === true },
    };
}

const CERT_FIELDS = {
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
} as const;

const CERT_SWITCHES = ['disable_binding', 'enable_identity_alias_metadata', 'enable_metadata_on_failures'];

/** Auth methods that store nothing but settings, roles and mappings. */
export const authSettings: readonly MountTranslator[] = [
  method(
    ['jwt', 'oidc'],
    // The provider may not be reachable from this machine yet.
    { ...CONFIG, added: { skip_jwks_validation: true } },
    { ...ROLES, durations: ['expiration_leeway', 'not_before_leeway', 'clock_skew_leeway', 'max_age'] },
  ),
  method(['kubernetes'], { ...CONFIG, renamed: { host: 'kubernetes_host', ca_cert: 'kubernetes_ca_cert' } }, ROLES),
  method(
    ['cert'],
    { ...CONFIG, seen: { isThere: (data) => CERT_SWITCHES.some((name) => data[name] === true) } },
    crls,
    {
      what: 'certificate roles',
      from: 'cert/',
      to: 'certs/',
      durations: ['OcspThisUpdateMaxAge'],
      ofTokens: true,
      renamed: CERT_FIELDS,
    },
  ),
  method(['radius'], USERS, { ...CONFIG, ofTokens: true }),
  method(
    ['kerberos'],
    { ...CONFIG, from: 'config/ldap', to: 'config/ldap', ofTokens: true, renamed: OF_DIRECTORY, restricts: true },
    GROUPS,
    CONFIG,
  ),
  method(['github'], githubMappings, { ...CONFIG, ofTokens: true }),
  method(['okta'], GROUPS, USERS, {
    ...CONFIG,
    ofTokens: true,
    renamed: { organization: 'org_name', token: 'api_token', is_production: 'production' },
  }),
];
