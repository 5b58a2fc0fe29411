import type { ReactElement } from 'react';
import { useQuery } from '@tanstack/react-query';
import { Link } from '@tanstack/react-router';
import { useCells } from '../../secrets/cells.ts';
import { inProject, joinPath, splitPath } from '../../secrets/environments.ts';
import type { Environment } from '../../secrets/environments.ts';
import { isLacking, stateText, unknownAt } from '../../secrets/grid.ts';
import { layoutQuery, useProjectFolder } from '../../secrets/layout.ts';
import type { Place } from '../../secrets/store.ts';
import { folderSearch } from '../secrets/crumbs.tsx';
import { EnvironmentName } from '../secrets/environment-name.tsx';

/** The same secret in the other environments, as far as the session may see it there. */
export function EnvironmentTabs({ place: { mount, path } }: { readonly place: Place }): ReactElement | null {
  const found = useProjectFolder(mount, path);
  const project = found.folder ?? '';
  const { data } = useQuery({
    ...layoutQuery(mount, project),
    enabled: mount.type === 'kv' && !found.isPending && found.folder !== undefined,
  });
  const environments = inProject(project, data?.environments);
  const { folder, rest } = splitPath(environments, path);
  const pathIn = (environment: Environment): string => joinPath(environment.folder, rest);
  const cells = useCells(mount, folder === '' ? [] : environments.map((each) => unknownAt(pathIn(each))));
  if (folder === '') return null;
  return (
    <nav className="envs" aria-label="Environments">
      {environments.map((environment) => {
        const cell = cells.get(pathIn(environment));
        return (
          <Link
            key={environment.folder}
            to="/secret/$"
            params={{ _splat: mount.path + pathIn(environment) }}
            aria-current={environment.folder === folder ? 'page' : undefined}
          >
            <EnvironmentName {...environment} />
            {cell && (cell.version > 0 || isLacking(cell)) && (
              <small>
                {cell.version > 0 && `v${String(cell.version)}, `}
                {stateText(cell).toLowerCase()}
              </small>
            )}
          </Link>
        );
      })}
      <Link className="all" to="/secrets" search={folderSearch(mount.path + project)}>
        All environments
      </Link>
    </nav>
  );
}
