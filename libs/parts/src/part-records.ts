import type { PartRecordKinds } from '@coffer/core-api';
import { CLUSTER_RECORDS } from '@coffer/core-records';
import { assert } from '@coffer/kernel';
import type { RecordKinds } from '@coffer/sdk';
import { CORE_PARTS } from './core-parts.ts';

function merged<K>(declarations: readonly Readonly<Record<string, K>>[]): Readonly<Record<string, K>> {
  const all: Record<string, K> = {};
  for (const [prefix, kind] of declarations.flatMap((kinds) => Object.entries(kinds))) {
    assert(!Object.hasOwn(all, prefix), `only one part declares the records at ${prefix}`);
    all[prefix] = kind;
  }
  return all;
}

/** All kinds of records outside of mounts, apart from those that each site has for itself. */
export const PART_RECORDS: PartRecordKinds = merged([CLUSTER_RECORDS, ...CORE_PARTS.map((part) => part.records)]);

/** What parts keep in the storage of mounts. */
export const PART_RECORDS_IN_MOUNTS: RecordKinds = merged(CORE_PARTS.map((part) => part.mountRecords));
