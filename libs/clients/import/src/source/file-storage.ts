import { readFile, readdir } from 'node:fs/promises';
import { join } from 'node:path';
import { SourceError } from './source-error.ts';
import type { StoredEntries } from './stored-entries.ts';

/** The directory of `storage "file"`: the entry `a/b` is the file `a/_b`, which holds `{"Value": BASE64}`. */
export async function openFileStorage(root: string): Promise<StoredEntries> {
  const keys = new Set<string>();
  const prefixes = [''];
  for (let prefix = prefixes.pop(); prefix !== undefined; prefix = prefixes.pop())
    for (const entry of await readdir(join(root, prefix), { withFileTypes: true })) {
      // A file system keeps this directory at its root, where only root may read it.
      if (entry.isDirectory() && prefix + entry.name !== 'lost+found') prefixes.push(`${prefix}${entry.name}/`);
      else if (entry.name.startsWith('_')) keys.add(prefix + entry.name.slice(1));
    }
  return {
    keys: [...keys].sort(),
    read: async (key) => {
      const listed = key.replace(/\/$/, '');
      return keys.has(listed) ? readValue(join(root, listed.replace(/[^/]*$/, '_$&'))) : undefined;
    },
    close: () => Promise.resolve(),
  };
}

async function readValue(file: string): Promise<Uint8Array | undefined> {
  const text = await readFile(file, 'utf8');
  // A write that failed on a full disk leaves an empty file, and no entry.
  if (text === '') return undefined;
  try {
    return Buffer.from((JSON.parse(text) as { readonly Value: string | null }).Value ?? '', 'base64');
  } catch (cause) {
    throw new SourceError('unreadable', `${file} is corrupt: expected an entry of Vault's file storage`, { cause });
  }
}
