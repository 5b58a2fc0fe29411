import type { ReactElement } from 'react';
import { useQueries, useQuery } from '@tanstack/react-query';
import { Link } from '@tanstack/react-router';
import { keepsVersions } from '../../api/mounts.ts';
import { StakeMark } from '../../parts/icon.tsx';
import { inProject, projectOf, splitPath } from '../../secrets/environments.ts';
import type { Environment } from '../../secrets/environments.ts';
import { layoutQuery } from '../../secrets/layout.ts';
import { metadataQuery } from '../../secrets/store.ts';
import type { Place } from '../../secrets/store.ts';
import { ago } from '../../words/time.ts';

/** The same secret in the other environments, as far as the session may see it there. */
export function EnvironmentTabs({ place: { mount, path } }: { readonly place: Place }): ReactElement | null {
  const project = projectOf(path) ?? '';
  const { data } = useQuery({ ...layoutQuery(mount, project), enabled: keepsVersions(mount) });
  const environments = inProject(project, data?.environments);
  const { folder, rest } = splitPath(environments, path);
  const pathIn = (environment: Environment): string => `${environment.folder}/${rest}`;
  const found = useQueries({
    queries: (folder === '' ? [] : environments).map((environment) => ({
      ...metadataQuery({ mount, path: pathIn(environment) }),
      retry: false,
    })),
  });
  if (folder === '' || found.every(({ data }) => data === undefined)) return null;
  return (
    <nav className="envs" aria-label="Environments">
      {environments.map((environment, at) => {
        const metadata = found[at]?.data;
        return (
          metadata && (
            <Link
              key={environment.folder}
              to="/secret/$"
              params={{ _splat: mount.path + pathIn(environment) }}
              aria-current={environment.folder === folder ? 'page' : undefined}
            >
              <StakeMark stake={environment.stake} />
              {environment.name}
              <small>
                version {metadata.current_version}, {ago(metadata.updated_time)}
              </small>
            </Link>
          )
        );
      })}
    </nav>
  );
}
