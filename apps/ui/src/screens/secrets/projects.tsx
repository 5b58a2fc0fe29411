import type { ReactElement } from 'react';
import { Link } from '@tanstack/react-router';
import { folderSearch } from './crumbs.tsx';

interface ProjectsProps {
  readonly mount: string;
  readonly projects: readonly string[];
  readonly query: string;
}

const SHOWN_MAX = 12;

/** Links to the folders whose environments can be compared side by side. */
export function Projects({ mount, projects, query }: ProjectsProps): ReactElement | null {
  const found = projects.filter((project) => project.toLowerCase().includes(query.trim().toLowerCase()));
  if (found.length === 0) return null;
  return (
    <nav className="bar" aria-label="Compare environments">
      Compare environments in
      {found.slice(0, SHOWN_MAX).map((project) => (
        <Link key={project} to="/secrets" search={folderSearch(mount + project)}>
          {project}
        </Link>
      ))}
      {found.length > SHOWN_MAX && `and ${String(found.length - SHOWN_MAX)} more: search to find them`}
    </nav>
  );
}
