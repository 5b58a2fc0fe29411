const folderOf = (key: string): string => key.slice(0, key.lastIndexOf('/') + 1);

/** All listeners get one batch before any gets the next, so one result is enough to keep. */
let last: { readonly keys: readonly string[]; readonly folders: readonly string[] } | undefined;

/**
 * The distinct folders of an applied batch's keys, each with its final slash. Dozens of listeners inspect a batch in
 * one turn of the event loop, and a batch of 20,000 keys usually has only a few folders.
 */
export function changedFolders(keys: readonly string[]): readonly string[] {
  if (last?.keys !== keys) last = { keys, folders: [...new Set(keys.map(folderOf))] };
  return last.folders;
}

/** The keys of an applied batch below a prefix, in their order. @param prefix ends with a slash */
export function changedBelow(keys: readonly string[], prefix: string): readonly string[] {
  const isBelow = (name: string): boolean => name.startsWith(prefix);
  return changedFolders(keys).some(isBelow) ? keys.filter(isBelow) : [];
}
