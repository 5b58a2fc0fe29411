import { field, listResponse, pageFields, pageOf } from '@coffer/sdk';
import type { FieldValues, ListData, RequestContext, ResponseWith } from '@coffer/sdk';
import { coreContext } from './core-context.ts';
import { permits } from './indirect-access.ts';

/** Fields of a list that can return its entries along with their names. */
export const detailedListFields = {
  ...pageFields,
  detailed: field.bool('Also return, in key_info, the entries that the caller may read.', { inQuery: true }),
};

interface Listing<T, I> {
  /** API path of the entries within the namespace, with a trailing slash. */
  readonly folder: string;
  /** Whether reading an entry needs `sudo`. */
  readonly sudo?: boolean;
  readonly entries: readonly T[];
  /** What a read of the entry returns. */
  readonly describe: (entry: T) => I | Promise<I>;
}

/** One page of a list, by name. The right to list shows names only: details need the right to read each entry. */
export async function detailedList<T extends { readonly name: string }, I>(
  { folder, sudo = false, entries, describe }: Listing<T, I>,
  fields: FieldValues<typeof detailedListFields>,
  context: RequestContext,
): Promise<ResponseWith<ListData<I>> | undefined> {
  const { after = '', limit } = pageOf(fields);
  const page = entries
    .filter(({ name }) => name > after)
    .sort((a, b) => (a.name < b.name ? -1 : 1))
    .slice(0, limit);
  const names = page.map(({ name }) => name);
  if (!fields.detailed) return listResponse(names);
  const mayRead = ({ name }: T): boolean =>
    permits(coreContext(context), {
      namespace: context.request.namespace,
      path: folder + name,
      operation: 'read',
      sudo,
    });
  const details: [string, I][] = [];
  for (const entry of page.filter(mayRead)) details.push([entry.name, await describe(entry)]);
  return listResponse(names, Object.fromEntries(details));
}
