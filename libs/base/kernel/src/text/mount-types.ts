import { shellWord } from './shell-word.ts';

type Table = 'secret' | 'auth';

/** The other names under which Vault mounts a built-in type. Its plugin catalog lists only some of them. */
const ALIASES: readonly { table: Table; alias: string; type: string; inCatalog?: true }[] = [
  { table: 'secret', alias: 'kv-v1', type: 'kv' },
  { table: 'secret', alias: 'kv-v2', type: 'kv' },
  { table: 'secret', alias: 'generic', type: 'kv' },
  { table: 'secret', alias: 'openldap', type: 'ldap', inCatalog: true },
  { table: 'auth', alias: 'aws-ec2', type: 'aws' },
];

/** The built-in type that a name stands for: `kv` for `generic`. Any other name is returned as it is. */
export const canonicalMountType = (table: Table, name: string): string =>
  ALIASES.find((row) => row.table === table && row.alias === name)?.type ?? name;

/** A type's own name, then its aliases. */
export const mountTypeNames = (table: Table, type: string): readonly string[] => [
  type,
  ...ALIASES.filter((row) => row.table === table && row.type === type).map(({ alias }) => alias),
];

/** Whether the plugin catalog lists an alias as a plugin of its own. */
export const isCatalogAlias = (table: Table, name: string): boolean =>
  ALIASES.some((row) => row.table === table && row.alias === name && row.inCatalog);

/** Vault's built-in plugins that Coffer lacks. */
export const VAULT_ONLY_PLUGINS: Readonly<Record<Table | 'database', readonly string[]>> = {
  auth: ['alicloud', 'cf', 'oci', 'pcf'],
  secret: ['ad', 'alicloud', 'gcpkms', 'mongodbatlas', 'terraform'],
  database: [
    ...['cassandra', 'couchbase', 'elasticsearch', 'hana', 'mongodbatlas'],
    ...['redis-elasticache', 'redshift', 'snowflake'],
  ].map((name) => `${name}-database-plugin`),
};

/** How to get a plugin that is not in the catalog. */
export function pluginInstallHint(kind: Table | 'database', name: string, version = '', namespace = ''): string {
  const flags = Object.entries({ type: kind, name, version, 'allowed-namespaces': namespace });
  const words = flags.flatMap(([flag, value]) => (value ? [`-${flag}=${shellWord(value)}`] : []));
  const install = `run "coffer plugin install ${words.join(' ')} FILE"`;
  if (!VAULT_ONLY_PLUGINS[kind].includes(name)) return `if you have its plugin, ${install}`;
  const short = name.replace('-database-plugin', '').replace('pcf', 'cf');
  const origin = ['cassandra', 'hana', 'redshift'].includes(short)
    ? "the plugin from Vault's source, under its license"
    : `github.com/hashicorp/vault-plugin-${kind === 'secret' ? 'secrets' : kind}-${short}`;
  return `build ${origin} (docs/operations/plugins.md), and ${install}`;
}

/** Whether a stored catalog may hold an external plugin of this built-in type, which then takes precedence. */
export const wasExternalType = (table: string, name: string): boolean =>
  table === 'secret' && (name === 'azure' || name === 'gcp');
