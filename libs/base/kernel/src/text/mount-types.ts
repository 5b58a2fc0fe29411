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
