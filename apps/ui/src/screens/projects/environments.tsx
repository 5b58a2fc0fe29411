import { Suspense, lazy, useState } from 'react';
import type { ReactElement } from 'react';
import { useQuery } from '@tanstack/react-query';
import type { QueryClient } from '@tanstack/react-query';
import { Link } from '@tanstack/react-router';
import { environmentPath } from '@coffer/projects';
import type { Project } from '@coffer/projects';
import { useMounts } from '../../api/mounts.ts';
import type { Mount } from '../../api/mounts.ts';
import { Icon } from '../../parts/icon.tsx';
import { accessTo } from '../../secrets/access.ts';
import { NAMES_MAX, listNames, listPath } from '../../secrets/folders.ts';
import { dataPath } from '../../secrets/store.ts';
import { RowAction } from '../admin/actions.tsx';
import { folderSearch } from '../secrets/crumbs.tsx';

const ImportSecret = lazy(async () => ({ default: (await import('../secrets/import-secret.tsx')).ImportSecret }));

type Contents = Partial<Record<'names' | 'importable', readonly string[]>>;

/** The names in the project's folder, and the environments that are known to be empty and writable. */
async function readContents(client: QueryClient, mount: Mount | undefined, project: Project): Promise<Contents> {
  const folder = `${project.name}/`;
  if (!mount || !(await accessTo(client, listPath(mount, folder))).mayAtOnce('list')) return {};
  const names = await listNames(mount, folder, { limit: NAMES_MAX });
  const empty = project.environments
    .map(({ name }) => name)
    .filter((name) => names.length < NAMES_MAX && !names.includes(name) && !names.includes(`${name}/`));
  const access = await Promise.all(empty.map((name) => accessTo(client, dataPath({ mount, path: folder + name }))));
  return { names, importable: empty.filter((_, at) => access[at]?.may('create')) };
}

/** Links to each environment, as a secret or a folder, and to their comparison. */
export function Environments({ project }: { readonly project: Project }): ReactElement {
  const { data: mounts } = useMounts();
  const mount = mounts?.find(({ path }) => path === project.mount);
  const [importing, setImporting] = useState<string>();
  const { data, isPending } = useQuery({
    queryKey: ['listed', mount?.path, 'project', project],
    queryFn: ({ client }) => readContents(client, mount, project),
  });
  if (!mount) return <span className="hint">{mounts && `You have access to no mount at ${project.mount}.`}</span>;
  const folder = environmentPath(project, '');
  return (
    <div className="project-environments" hidden={isPending}>
      {project.environments.map(({ name, isProtected }) => {
        const target = data?.names?.includes(`${name}/`)
          ? ({
              to: '/secrets',
              search: folderSearch(data.names.includes(name) ? folder : `${folder}${name}/`),
            } as const)
          : ({ to: '/secret/$', params: { _splat: folder + name } } as const);
        return (
          <span key={name}>
            <Link className="row strong" {...target}>
              {name} {isProtected && <Icon name="lock" />} {isProtected && <small>protected</small>}
            </Link>
            {data?.importable?.includes(name) && (
              <RowAction verb="Import .env" of={`into ${project.name}/${name}`} run={() => setImporting(name)} />
            )}
          </span>
        );
      })}
      <Link to="/secrets" search={folderSearch(folder)} aria-label={`Compare ${project.name}`}>
        Compare
      </Link>
      <Suspense>
        {importing && (
          <ImportSecret store={mount} path={`${project.name}/${importing}`} close={() => setImporting(undefined)} />
        )}
      </Suspense>
    </div>
  );
}
