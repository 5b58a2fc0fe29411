import type { Project } from '@coffer/projects';
import { isWithin, stageOf } from '@coffer/secret-files';
import type { Stage } from '@coffer/secret-files';
import type { Stake } from '../parts/icon.tsx';

/** A path: the secret there, and all secrets below it. */
export interface Environment {
  /** Such as `prod` or `shop/prod`; '' for what lies in none. */
  readonly folder: string;
  readonly name: string;
  readonly stake: Stake;
  /** Promotions go from lower ranks to higher ones. */
  readonly rank: number;
  readonly isProtected?: boolean;
}

/** From the most that is at stake to the least. */
const STAKES: Readonly<Record<Stage, Stake>> = {
  Production: 'full',
  Staging: 'half',
  Test: 'half',
  Development: 'empty',
};

/** Guesses the environments of a folder: two or more of its secrets or subfolders that are named like some. */
export function environmentsOf(paths: Iterable<string>): readonly Environment[] {
  const folders = [...new Set([...paths].map((path) => path.replace(/\/.*/s, '')))];
  const found = Object.entries(STAKES).flatMap(([stage, stake]) =>
    folders
      .filter((folder) => stageOf(folder) === stage)
      // `staging` and `uat` must not look the same as the target of a promotion, and a region must stay visible.
      .map((folder, _, alike) => ({
        folder,
        name: alike.length > 1 || /[^a-z]/i.test(folder) ? folder : stage,
        stake,
      })),
  );
  return found.length > 1 ? found.map((each, at) => ({ ...each, rank: -at })) : [];
}

/** With a project's own names, in its order. */
export const declaredEnvironments = ({ environments }: Pick<Project, 'environments'>): readonly Environment[] =>
  environments.map(({ name, isProtected }, rank) => {
    const stake = rank === environments.length - 1 ? 'full' : rank === 0 ? 'empty' : 'half';
    return { folder: name, name, stake, rank, isProtected };
  });

/** The inverse of `splitPath`. */
export const joinPath = (folder: string, rest: string): string => [folder, rest].filter(Boolean).join('/');

/** The environment of a secret, and its path there. */
export function splitPath(environments: readonly Environment[], path: string): { folder: string; rest: string } {
  const found = environments.find(({ folder }) => isWithin(path, folder));
  return found ? { folder: found.folder, rest: path.slice(found.folder.length + 1) } : { folder: '', rest: path };
}

/** What precedes the first segment that is named like an environment: `shop/` of `shop/dev/api`. */
export function projectOf(path: string): string | undefined {
  const folders = path.split('/');
  const at = folders.findIndex((folder) => stageOf(folder));
  return at < 0 ? undefined : [...folders.slice(0, at), ''].join('/');
}

/** The environments of a project, by their paths in the mount. */
export const inProject = (project: string, environments: readonly Environment[] = []): readonly Environment[] =>
  environments.map((environment) => ({ ...environment, folder: project + environment.folder }));
