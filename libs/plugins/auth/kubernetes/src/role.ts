import { collection } from '@coffer/sdk';
import type { TokenParameters } from '@coffer/sdk';

export const ALIAS_NAME_SOURCES = ['serviceaccount_uid', 'serviceaccount_name'] as const;
export type AliasNameSource = (typeof ALIAS_NAME_SOURCES)[number];

/** Which service accounts may log in, and what their tokens get. Stored under the folded name. */
export interface Role {
  /** Globs. */
  readonly names: readonly string[];
  /** Globs. */
  readonly namespaces: readonly string[];
  /** As it was written: JSON or YAML; '' for none. A namespace may be listed, or have its labels. */
  readonly namespaceSelector: string;
  readonly audience: string;
  readonly aliasNameSource: AliasNameSource;
  readonly parameters: TokenParameters;
  /** See `deprecatedFields`. */
  readonly older?: readonly string[];
}

export const roles = collection<Role>('role/');
