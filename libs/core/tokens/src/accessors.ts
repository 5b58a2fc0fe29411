import { countKeys, keyPages } from '@coffer/core-records';
import type { NamespaceRef } from '@coffer/sdk';
import type { ParsingBackend } from '@coffer/storage';
import { accessorsOf, parseAccessor } from './records.ts';
import type { AccessorRecord } from './records.ts';

const RECORDS_PAGE = 256;

/** What the accessors of a namespace lead to; read in pages. */
export async function* accessorRecords(backend: ParsingBackend, { id }: NamespaceRef): AsyncGenerator<AccessorRecord> {
  for await (const keys of keyPages(backend, accessorsOf(id), RECORDS_PAGE))
    for (const key of keys) {
      const record = await backend.getParsed(key, parseAccessor);
      if (record) yield record;
    }
}

/** How many service tokens a namespace has; reads index keys only. */
export const countTokens = (backend: Pick<ParsingBackend, 'keys'>, { id }: NamespaceRef): Promise<number> =>
  countKeys(backend, accessorsOf(id));
