import { canonicalMountType } from '@coffer/kernel';
import type { Entries } from './entries.ts';
import type { Found } from './found.ts';
import type { Moved } from './moved.ts';

/** An entry of the source's mount tables. */
export interface OldMount {
  readonly table: 'mounts' | 'auth';
  /** Ends with `/`; of auth methods without `auth/`. */
  readonly path: string;
  readonly type: string;
  readonly description: string;
  readonly uuid: string;
  /** Some engines keep their entries below this id. */
  readonly backend_aware_uuid?: string;
  readonly accessor: string;
  readonly plugin_version?: string;
  /** Of an external plugin. */
  readonly running_sha256?: string;
  readonly config: Readonly<Record<string, unknown>>;
  readonly options: Readonly<Record<string, string>> | null;
  readonly local: boolean;
  readonly seal_wrap: boolean;
}

/** Where the API has it: `secret/`, `auth/userpass/`. */
export const apiPath = ({ table, path }: OldMount): string => (table === 'auth' ? `auth/${path}` : path);

/** The type that a mount's type name stands for: `kv` for `generic`. */
export const canonicalTypeOf = ({ table, type }: Pick<OldMount, 'table' | 'type'>): string =>
  canonicalMountType(table === 'auth' ? 'auth' : 'secret', type);

/** Reads the entries of mounts of one type, and says what is made of them. */
export interface MountTranslator {
  readonly table: OldMount['table'];
  readonly types: readonly string[];
  /**
   * @param accessors those that mounts have here
   * @param server entries of the server itself; undefined in namespaces below the root, whose leases stay
   * @param databasePlugins names of the external ones that Coffer has
   */
  readonly translate: (
    entries: Entries,
    mount: OldMount,
    accessors: Moved,
    server?: Entries,
    databasePlugins?: readonly string[],
  ) => AsyncIterable<Found>;
  /** Entries that need not come along, by the beginning of their keys, with the reason. */
  readonly unneeded?: (mount: OldMount) => Readonly<Record<string, string>>;
}
