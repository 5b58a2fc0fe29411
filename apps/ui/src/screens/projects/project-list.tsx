import { useState } from 'react';
import type { ReactElement } from 'react';
import { useQuery } from '@tanstack/react-query';
import { Link } from '@tanstack/react-router';
import { sentenceOf } from '../../api/api-error.ts';
import { PageHead } from '../../parts/page-head.tsx';
import { Search } from '../../parts/search.tsx';
import { useSettled } from '../../parts/use-settled.ts';
import { projectQuery, useOwnRoles, useProjectNames } from '../../projects/queries.ts';
import { noMatch } from '../../words/searched.ts';
import { NewButton, useDialog } from '../admin/actions.tsx';
import { Loaded } from '../admin/loaded.tsx';
import { Environments } from './environments.tsx';
import { ProjectForm, useMayManage } from './project-form.tsx';
import './projects.css';

/** Each project that is shown takes two requests. */
export const START_PAGE_MAX = 5;
const PAGE_SIZE = 20;
const NONE = 'Found no project that you may read in this namespace.';
const ABOUT = 'A project gives a team its environments, roles and approvals.';

function ProjectRow({ name }: { readonly name: string }): ReactElement {
  const { data: project, error } = useQuery(projectQuery(name));
  return (
    <li>
      <span>
        <Link className="strong" to="/project/$" params={{ _splat: name }}>
          {name}
        </Link>{' '}
        <small>{useOwnRoles(project)}</small>
      </span>
      {project && <Environments project={project} />}
      {project === null && <span className="hint">Its settings were not found.</span>}
      {error && <span className="warn">{sentenceOf(error)}</span>}
    </li>
  );
}

const ProjectList = ({ names }: { readonly names: readonly string[] }): ReactElement => (
  <ul className="project-list">
    {names.map((name) => (
      <ProjectRow key={name} name={name} />
    ))}
  </ul>
);

/** The start page's section. It is left out for a user who has no project and cannot create one. */
export function OwnProjects(): ReactElement | null {
  const { data: names, error } = useProjectNames();
  const mayCreate = useMayManage('*', 'update');
  const [dialog, open] = useDialog();
  if (error) return <p className="warn">Your projects could not be listed. {sentenceOf(error)}</p>;
  if (!names || (names.length === 0 && !mayCreate)) return null;
  return (
    <section className="own-projects" aria-label="Projects">
      <h2>Projects {names.length > START_PAGE_MAX && <Link to="/projects">See all {names.length}</Link>}</h2>
      <ProjectList names={names.slice(0, START_PAGE_MAX)} />
      {names.length === 0 && (
        <p className="row">
          {ABOUT} <NewButton label="New project" run={() => open((close) => <ProjectForm {...{ open, close }} />)} />
        </p>
      )}
      {dialog}
    </section>
  );
}

export function Projects(): ReactElement {
  const query = useProjectNames();
  const mayCreate = useMayManage('*', 'update');
  const [dialog, open] = useDialog();
  const [typed, setTyped] = useState('');
  const [limit, setLimit] = useState(PAGE_SIZE);
  const text = useSettled(typed.trim().toLowerCase());
  const found = query.data?.filter((name) => name.includes(text)) ?? [];
  const create = (): void => open((close) => <ProjectForm {...{ open, close }} />);
  return (
    <>
      <PageHead title="Projects" action={mayCreate && <NewButton label="New project" run={create} />}>
        <p>{ABOUT}</p>
      </PageHead>
      <Search label="Search projects" text={typed} type={setTyped} />
      <ProjectList names={found.slice(0, limit)} />
      <Loaded query={query} path="identity/group/name/">
        {() =>
          found.length === 0 && (
            <p className="read">{text === '' ? NONE : noMatch('projects that you may read', typed.trim())}</p>
          )
        }
      </Loaded>
      {found.length > limit && <NewButton label="Show more" run={() => setLimit(limit + PAGE_SIZE)} />}
      {dialog}
    </>
  );
}
