import type { ReactElement } from 'react';
import { useQueries } from '@tanstack/react-query';
import { Link } from '@tanstack/react-router';
import type { Mount } from '../../api/mounts.ts';
import { layoutQuery } from '../../secrets/layout.ts';
import type { Grid } from '../../secrets/use-grid.ts';
import { folderSearch } from './crumbs.tsx';

interface ProjectsProps {
  readonly store: Mount;
  readonly grid: Grid;
  readonly query: string;
}

const SHOWN_MAX = 12;

/** Links to the folders whose environments can be compared, and to those that a long list has not reached. */
export function Projects({ store, grid, query }: ProjectsProps): ReactElement {
  const fits = (folder: string): boolean => folder.toLowerCase().includes(query.trim().toLowerCase());
  const found = [...new Set([...grid.projects, ...(grid.isPartial ? grid.folders : [])])].filter(fits);
  const shown = found.slice(0, SHOWN_MAX);
  const layouts = useQueries({ queries: shown.map((folder) => layoutQuery(store, folder)) });
  const projects = shown.filter((_, at) => layouts[at]?.data?.environments.length);
  const others = shown.filter((folder, at) => grid.isPartial && !layouts[at]?.isPending && !projects.includes(folder));
  const links = (folders: readonly string[]): readonly ReactElement[] =>
    folders.map((folder) => (
      <Link key={folder} className="button" to="/secrets" search={folderSearch(store.path + folder)}>
        {folder}
      </Link>
    ));
  return (
    <div className="bar projects">
      {projects.length > 0 && (
        <nav className="row" aria-label="Compare environments">
          Compare environments in {links(projects)}
        </nav>
      )}
      {others.length > 0 && (
        <nav className="row" aria-label="Folders">
          Folders {links(others)}
        </nav>
      )}
      {found.length > SHOWN_MAX && 'Search to find more folders.'}
    </div>
  );
}
