import { referencesIn } from '@coffer/secret-files';
import { withoutSlashes } from '@coffer/kernel';
import { readPath } from './environment-path.ts';
import { environmentResolver } from './references.ts';
import type { Resolver, Secret } from './references.ts';
import type { VariableSources } from './run-options.ts';
import type { SecretCache } from './secret-cache.ts';

export type SecretReader = Pick<SecretCache, 'get' | 'list' | 'childrenOf' | 'readsMax'>;

/** Reads the paths of `run` or `kv export`. @throws CommandError */
export async function resolveEnvironment(
  sources: VariableSources,
  secrets: SecretReader,
  warn: (text: string) => void,
): Promise<Resolver> {
  const members: Secret[] = [];
  const named = sources.paths.map(withoutSlashes);
  for (const path of sources.paths) {
    const found = await readPath(path, sources.isRecursive, {
      read: (each) => secrets.get(each, true),
      list: (each) => secrets.list(each),
      readsMax: secrets.readsMax,
      hidesSecrets: async (each) => (await secrets.childrenOf(each)).some((child) => !named.includes(child)),
      warn,
    });
    warnOfDuplicates(found, warn);
    members.push(...found);
  }
  for (const { path } of referencesIn(Object.fromEntries(sources.variables)))
    if (path !== undefined) await secrets.get(path, true);
  return environmentResolver(members, sources, secrets, warn);
}

/** The user has chosen the order of the paths, but not that of a folder's secrets. */
export function warnOfDuplicates(folder: readonly Secret[], warn: (text: string) => void): void {
  const owners = new Map<string, Secret>();
  for (const secret of folder)
    for (const [key, value] of secret.values) {
      const earlier = owners.get(key);
      if (earlier && JSON.stringify(earlier.values.get(key)) !== JSON.stringify(value))
        warn(`${JSON.stringify(key)} of ${secret.path} overrides a different value in ${earlier.path}.`);
      owners.set(key, secret);
    }
}
