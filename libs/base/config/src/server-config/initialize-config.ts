import type { ConfigPlace } from './server-config.ts';

/** Where a value comes from that is not written in the file. */
export type SeedSource =
  | { readonly source: 'env'; readonly variable: string; readonly isRequired: boolean }
  | { readonly source: 'file'; readonly path: string }
  /** A part of an earlier request, or of its answer. */
  | { readonly source: 'request' | 'response'; readonly of: string; readonly selector: readonly string[] };

export const SEED_TYPES = ['string', 'int', 'float64', 'bool', '[]string', 'map', 'any'] as const;

/** A value that is looked up when its request is made. */
export interface SourcedValue {
  readonly from: SeedSource;
  /** What it is turned into. */
  readonly type: (typeof SEED_TYPES)[number];
  readonly place: ConfigPlace;
}

export type SeedValue =
  | string
  | number
  | boolean
  | null
  | readonly SeedValue[]
  | { readonly members: Readonly<Record<string, SeedValue>> }
  | SourcedValue;

export const SEED_OPERATIONS = ['create', 'read', 'update', 'patch', 'delete', 'list', 'scan'] as const;

/** A request that a new cluster makes to itself. */
export interface SeedRequest {
  /** `block/request`, by the names in the file. */
  readonly name: string;
  readonly operation: (typeof SEED_OPERATIONS)[number];
  readonly path: SeedValue;
  /** In the place of a root token that lives until the last request. */
  readonly token?: SeedValue;
  readonly data: Readonly<Record<string, SeedValue>>;
  readonly mayFail: boolean;
  readonly place: ConfigPlace;
}
