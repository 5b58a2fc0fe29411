/** What a comparison and an export read. Only the paths that are named here are read: a read may issue credentials. */
export interface Kind {
  /** Below the mount. With `list`, the name of each object is appended. */
  readonly path: string;
  /** Where the names are listed. Left out: `path` is the one object. */
  readonly list?: string;
  /** Names that end with a slash are folders. */
  readonly tree?: boolean;
  /** The names are IDs, whose namespace suffix differs between the servers. */
  readonly hasSuffix?: boolean;
  /** Looks an object up with a POST, for the few that have no GET. */
  readonly lookup?: Lookup;
  /** The object has a name only: it is not read. */
  readonly nameOnly?: boolean;
  /** Coffer issued or recorded these objects. They are no configuration, so an export leaves them out. */
  readonly isState?: boolean;
  /** Fields that differ between any two servers, at any depth. */
  readonly ignore?: readonly string[];
  /** Fields that Vault leaves out where they are not set: they count even if only Coffer returns them. */
  readonly omitted?: readonly string[];
  /** An object of the source that has no effect there, so that Coffer need not have it. */
  readonly isLeftover?: (data: Data) => boolean;
  /** What Coffer must return, where it needs other settings for the same behavior. Default: the source's object. */
  readonly expected?: (source: Data, target: Data) => Data;
  /** Only these fields are compared. */
  readonly only?: readonly string[];
  /** User data: compared exactly, and not even its field names are reported. */
  readonly secret?: boolean;
  /** Maps whose keys and values are user data. */
  readonly privateFields?: readonly string[];
  /** Listed names that are left out. */
  readonly except?: RegExp;
  /** A field whose default begins with the server's own API address. */
  readonly ownAddressIn?: string;
  /** Of a KV secret. */
  readonly version?: string;
  /** Further objects of one that both servers have. */
  readonly children?: (name: string, data: Data) => readonly Kind[];
}

export type Data = Readonly<Record<string, unknown>>;

export interface Lookup {
  readonly path: string;
  readonly body: (name: string) => Data;
}

/** The objects of a mount type. */
export interface MountKinds {
  readonly kinds: readonly Kind[];
  /** What the API does not return, so that it cannot be compared. */
  readonly unreadable?: string;
}

export const one = (path: string, more: Partial<Kind> = {}): Kind => ({ path, ...more });

export const each = (list: string, more: Partial<Kind> = {}): Kind => ({ path: `${list}/`, list, ...more });

export const isData = (value: unknown): value is Data =>
  typeof value === 'object' && value !== null && !Array.isArray(value);
