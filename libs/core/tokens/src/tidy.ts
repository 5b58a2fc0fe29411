import { keyPages } from '@coffer/core-records';
import type { Reader, Transactor } from '@coffer/storage';
import { accessorsOf, encode, parentsOf, parseAccessor, parseToken, tokenKey } from './records.ts';
import type { NamespaceRef } from '@coffer/sdk';

export interface TidyResult {
  readonly accessorsRemoved: number;
  readonly childrenRemoved: number;
}

const PAGE = 128;

/** Removes accessors and parents' index entries that lead nowhere; children of parents that are gone become orphans. */
export async function tidyTokens(
  deps: { readonly backend: Reader; readonly transactor: Transactor },
  namespace: NamespaceRef,
): Promise<TidyResult> {
  const parents = parentsOf(namespace.id);
  const accessorsRemoved = await eachPage(deps, accessorsOf(namespace.id), async (tx, key) => {
    const record = await tx.getParsed(key, parseAccessor);
    if (!record || (await tx.get(tokenKey(record.saltedId))) !== undefined) return false;
    tx.delete(key);
    return true;
  });
  const childrenRemoved = await eachPage(deps, parents, async (tx, key) => {
    const [parent = '', child = ''] = key.slice(parents.length).split('/');
    const entry = await tx.getParsed(tokenKey(child), parseToken);
    if (entry && (await tx.get(tokenKey(parent))) !== undefined) return false;
    if (entry) tx.put(tokenKey(child), encode({ ...entry, parent: '' }));
    tx.delete(key);
    return true;
  });
  return { accessorsRemoved, childrenRemoved };
}

async function eachPage(
  deps: { readonly backend: Reader; readonly transactor: Transactor },
  prefix: string,
  visit: (tx: Parameters<Parameters<Transactor['run']>[0]>[0], key: string) => Promise<boolean>,
): Promise<number> {
  let removed = 0;
  for await (const keys of keyPages(deps.backend, prefix, PAGE))
    removed += await deps.transactor.run(async (tx) => {
      let count = 0;
      for (const key of keys) if (await visit(tx, key)) count += 1;
      return count;
    });
  return removed;
}
