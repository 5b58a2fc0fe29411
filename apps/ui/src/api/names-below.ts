import { ApiError } from './api-error.ts';

interface Found {
  readonly names: readonly string[];
  /** Folders that the session may not list. Their names are missing. */
  readonly denied: readonly string[];
}

/**
 * All names below a folder, as paths within the root.
 *
 * @param list the names in a folder: '' or one with its slash
 * @throws ApiError
 */
export async function namesBelow(list: (folder: string) => Promise<readonly string[]>, folder: string): Promise<Found> {
  const names = await list(folder).catch((error: unknown) => {
    if (error instanceof ApiError && error.status === 403) return undefined;
    throw error;
  });
  if (!names) return { names: [], denied: [folder] };
  const all = await Promise.all(
    names.map(async (name) =>
      name.endsWith('/') ? namesBelow(list, folder + name) : { names: [folder + name], denied: [] },
    ),
  );
  return { names: all.flatMap((one) => one.names), denied: all.flatMap((one) => one.denied) };
}
