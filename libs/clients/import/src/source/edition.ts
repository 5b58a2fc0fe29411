import type { Source } from './source.ts';

/** Only Vault Enterprise keeps a write-ahead log and a Merkle index, which its replication needs. */
const ENTERPRISE_PREFIXES = ['wal/logs/', 'index/pages/'];

/** Whether Vault Enterprise wrote the storage. A running source must have been listed. */
export const isEnterprise = ({ keys }: Pick<Source, 'keys'>): boolean =>
  keys.some((key) => ENTERPRISE_PREFIXES.some((prefix) => key.startsWith(prefix)));
