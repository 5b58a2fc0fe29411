import type { Handlers, STORAGE } from '@coffer/plugin-protocol';
import type { ReadableView, StorageView } from '@coffer/sdk';

/** The storage of a mount as one instance of a plugin may use it. Both throw once that instance has ended. */
export interface FencedStorage {
  view(): ReadableView;
  /** One transaction; resolves after its commit. */
  write<T>(body: (view: StorageView) => T | Promise<T>): Promise<T>;
}

/** Plugins read a failure from the `error` field, not from the status of the call. */
export async function orError<T extends object>(work: () => Promise<T>): Promise<T | { readonly error: string }> {
  try {
    return await work();
  } catch (error) {
    return { error: (error instanceof Error && error.message) || 'unknown error' };
  }
}

/** @throws Error in the words that plugins and clients know */
function checked(key: string): string {
  if (key.split('/').includes('..')) throw new Error('relative paths not supported');
  return key;
}

/** A prefix need not end with a slash: the names are then what follows it. */
async function list(view: ReadableView, prefix: string): Promise<readonly string[]> {
  const folder = prefix.slice(0, checked(prefix).lastIndexOf('/') + 1);
  const start = prefix.slice(folder.length);
  const names = await view.list(folder);
  return names.filter((name) => name.startsWith(start)).map((name) => name.slice(start.length));
}

async function listPage(view: ReadableView, prefix: string, after: string, limit: number): Promise<readonly string[]> {
  if (prefix === '' || prefix.endsWith('/'))
    return view.list(checked(prefix), { ...(after === '' ? {} : { after }), ...(limit > 0 ? { limit } : {}) });
  const names = (await list(view, prefix)).filter((name) => after === '' || name > after);
  return limit > 0 ? names.slice(0, limit) : names;
}

/** Each write is a transaction of its own: a call does not say which request it belongs to. */
export const storageHandlers = (storage: FencedStorage): Handlers<typeof STORAGE> => ({
  Get: ({ key }) =>
    orError(async () => {
      const value = await storage.view().get(checked(key));
      return value ? { entry: { key, value } } : {};
    }),
  Put: ({ entry }) =>
    orError(async () => {
      if (!entry?.key) throw new Error('a storage entry needs a key');
      // The received bytes are a view into the buffer of the call.
      const value = Buffer.from(entry.value);
      await storage.write((view) => view.put(checked(entry.key), value));
      return {};
    }),
  Delete: ({ key }) =>
    orError(async () => {
      await storage.write((view) => view.delete(checked(key)));
      return {};
    }),
  List: ({ prefix }) => orError(async () => ({ keys: await list(storage.view(), prefix) })),
  ListPage: ({ prefix, after, limit }) =>
    orError(async () => ({ keys: await listPage(storage.view(), prefix, after, limit) })),
  IsTransactional: () => ({ transactional: false }),
});
