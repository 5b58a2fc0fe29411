import type { Stake } from '../parts/icon.tsx';

/** A folder that holds the same secrets as others beside it, for another purpose. */
export interface Environment {
  /** Such as `prod` or `shop/prod`; '' for what lies in none. */
  readonly folder: string;
  readonly name: string;
  readonly stake: Stake;
}

/** From the most that is at stake to the least. */
const KNOWN: readonly (readonly [RegExp, string, Stake])[] = [
  [/^(prod|production|live)$/i, 'Production', 'full'],
  [/^(stag|stage|staging|preprod|uat)$/i, 'Staging', 'half'],
  [/^(test|testing|qa|ci)$/i, 'Test', 'half'],
  [/^(dev|develop|development|local)$/i, 'Development', 'empty'],
];

/** The environments of a store: two or more of its top folders that are named like some. Else there are none. */
export function environmentsOf(paths: Iterable<string>): readonly Environment[] {
  const folders = new Set<string>();
  for (const path of paths) if (path.includes('/')) folders.add(path.slice(0, path.indexOf('/')));
  const found = KNOWN.flatMap(([pattern, name, stake]) =>
    [...folders]
      .filter((folder) => pattern.test(folder))
      // `staging` and `uat` must not look the same as the target of a promotion.
      .map((folder, _, alike) => ({ folder, name: alike.length > 1 ? folder : name, stake })),
  );
  return found.length > 1 ? found : [];
}

/** The environment of a secret, and its path there. */
export function splitPath(environments: readonly Environment[], path: string): { folder: string; rest: string } {
  const found = environments.find(({ folder }) => path.startsWith(`${folder}/`));
  return found ? { folder: found.folder, rest: path.slice(found.folder.length + 1) } : { folder: '', rest: path };
}

/** What precedes the first folder that is named like an environment: `shop/` of `shop/dev/api`. */
export function projectOf(path: string): string | undefined {
  const folders = path.split('/').slice(0, -1);
  const at = folders.findIndex((folder) => KNOWN.some(([pattern]) => pattern.test(folder)));
  return at < 0 ? undefined : [...folders.slice(0, at), ''].join('/');
}

/** The environments of a project, by their paths in the mount. */
export const inProject = (project: string, environments: readonly Environment[] = []): readonly Environment[] =>
  environments.map((environment) => ({ ...environment, folder: project + environment.folder }));
