import type { PartRecordKind } from '@coffer/core-api';
import { PART_RECORDS, PART_RECORDS_IN_MOUNTS } from '@coffer/core-parts';
import { namespaceIdOfKey, placeOf } from '@coffer/core-records';
import { recordKindOf } from '@coffer/sdk';
import type { EngineType } from '@coffer/sdk';
import { mountOfKey } from './describe-key.ts';

/** What the owner of a record has declared. */
export interface Declaration {
  readonly kind: PartRecordKind;
  /** Where the views of its hooks begin: the storage prefix of its mount, or ''. */
  readonly root: string;
  /** The key without the prefix that the kind is declared for. */
  readonly name: string;
}

export const withinNamespace = (key: string): string => key.slice(placeOf(namespaceIdOfKey(key)).length);

/**
 * Returns the declaration that covers a storage key.
 *
 * @param type of the mount that the key belongs to. An external plugin has none, so its records are undeclared
 */
export function declarationOf(key: string, type: EngineType | undefined): Declaration | undefined {
  const place = mountOfKey(key);
  const within = place?.within ?? withinNamespace(key);
  const found = place
    ? type && (recordKindOf(type.records ?? {}, within) ?? recordKindOf(PART_RECORDS_IN_MOUNTS, within))
    : recordKindOf(PART_RECORDS, within);
  if (!found) return undefined;
  const root = place ? key.slice(0, key.length - within.length) : '';
  return { kind: found.kind, root, name: within.slice(found.prefix.length) };
}
