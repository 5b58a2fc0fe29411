import { ArchiveError } from './archive-error.ts';

/** The members of the archive, as Vault's clients expect them; in this order. */
export const META_FILE = 'meta.json';
export const STATE_FILE = 'state.bin';
export const SUMS_FILE = 'SHA256SUMS';
export const SEALED_SUMS_FILE = 'SHA256SUMS.sealed';

/** A member of the cluster when the snapshot was taken. */
export interface ArchiveServer {
  /** 0 for a voter, 1 for a non-voter. Some stored archives have words here; nothing reads it. */
  readonly Suffrage: 0 | 1;
  readonly ID: string;
  readonly Address: string;
}

/**
 * How `state.bin` holds the records. `entries`: as Vault's does, so that its tools read it. `frames`: as nodes send
 * each other a state. It is only read, and is the layout of an archive that names none.
 */
export type StateLayout = 'entries' | 'frames';

/** `meta.json`, with the members of hashicorp/raft's SnapshotMeta and our own beside them. */
export interface ArchiveMeta {
  /** Of the archive. */
  readonly Version: 1;
  readonly ID: string;
  readonly Index: number;
  readonly Term: number;
  readonly Configuration: { readonly Servers: readonly ArchiveServer[] };
  readonly ConfigurationIndex: number;
  /** Bytes of `state.bin`. */
  readonly Size: number;
  /** Of the data in `state.bin`: see `stateFormat`. Empty in Vault's archives. */
  readonly Format: string;
  readonly Layout?: StateLayout;
  /** Of the raft cluster that it was taken from. */
  readonly ClusterID: string;
}

/** `Format` of a state whose data has this format. A program refuses those of later formats than its own. */
export const stateFormat = (dataFormat: number): string => `coffer-snapshot/${String(dataFormat)}`;

/** @throws ArchiveError `damaged` */
export function parseMeta(bytes: Uint8Array): ArchiveMeta {
  let raw: unknown;
  try {
    raw = JSON.parse(new TextDecoder('utf-8', { fatal: true }).decode(bytes)) as unknown;
  } catch (cause) {
    throw new ArchiveError('damaged', `${META_FILE} is not JSON`, { cause });
  }
  if (typeof raw !== 'object' || raw === null) throw new ArchiveError('damaged', `${META_FILE} is not an object`);
  const { Version, ID, Index, Term, Size, Configuration, Format, Layout, ClusterID } = raw as Partial<ArchiveMeta>;
  if (Version !== 1)
    throw new ArchiveError(Number(Version) > 1 ? 'newer-version' : 'damaged', `${META_FILE}: Version: expected 1`);
  if (typeof ID !== 'string') throw new ArchiveError('damaged', `${META_FILE}: ID: expected a string`);
  for (const [name, value] of Object.entries({ Index, Term, Size }))
    if (!Number.isSafeInteger(value) || (value as number) < 0)
      throw new ArchiveError('damaged', `${META_FILE}: ${name}: expected an integer`);
  const servers: unknown = Configuration?.Servers;
  return {
    Version,
    ID,
    Index: Index as number,
    Term: Term as number,
    Configuration: { Servers: Array.isArray(servers) ? (servers as readonly ArchiveServer[]) : [] },
    ConfigurationIndex: 0,
    Size: Size as number,
    Format: typeof Format === 'string' ? Format : '',
    ...((Layout || !Format) && { Layout: Layout === 'entries' || !Format ? 'entries' : 'frames' }),
    ClusterID: typeof ClusterID === 'string' ? ClusterID : '',
  };
}
