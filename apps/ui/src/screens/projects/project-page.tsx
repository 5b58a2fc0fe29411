import type { ReactElement } from 'react';
import { useQuery, useQueryClient } from '@tanstack/react-query';
import { useLocation, useNavigate, useParams } from '@tanstack/react-router';
import {
  environmentPath,
  groupPath,
  onCallEnvironments,
  planDeletion,
  settingsName,
  showProject,
} from '@coffer/projects';
import type { CommandPlan, Project } from '@coffer/projects';
import { commandOf } from '../../api/copies.ts';
import { ActionButton } from '../../parts/action-button.tsx';
import { ChoiceBar } from '../../parts/choice-bar.tsx';
import { PageHead } from '../../parts/page-head.tsx';
import { Told } from '../../parts/told.tsx';
import { inFormWords } from '../../words/form-words.ts';
import { PER_QUESTION } from '../../parts/use-ask.ts';
import { callProjects, projectQuery, useOwnRoles } from '../../projects/queries.ts';
import { useDialog } from '../admin/actions.tsx';
import { Loaded } from '../admin/loaded.tsx';
import { Connections } from './connections.tsx';
import { Environments } from './environments.tsx';
import { Members } from './members.tsx';
import { OnCall } from './on-call.tsx';
import { PlanDialog } from './plan-dialog.tsx';
import { ProjectAccess } from './project-access.tsx';
import { ProjectForm, useMayManage } from './project-form.tsx';
import './projects.css';

const TABS = ['Environments', 'Members', 'Connections', 'Access', 'On-call'] as const;
const MISSING = <p className="read">There is no such project, or you may not read it without approval or MFA.</p>;

export function ProjectPage(): ReactElement {
  const { _splat: name = '' } = useParams({ strict: false });
  const query = useQuery({ ...projectQuery(name), staleTime: 0 });
  const roles = useOwnRoles(query.data);
  return (
    <>
      <PageHead title={name} action={query.data && <Actions project={query.data} />}>
        {roles && <p>Your role: {roles}</p>}
      </PageHead>
      <Loaded query={query} path={groupPath(settingsName(name))}>
        {(project) => (project ? <Tabs key={name} project={project} /> : MISSING)}
      </Loaded>
    </>
  );
}

function Actions({ project }: { readonly project: Project }): ReactElement {
  const client = useQueryClient();
  const navigate = useNavigate();
  const [dialog, open] = useDialog();
  const edit = (): void => open((close) => <ProjectForm {...{ project, open, close }} />);
  const applied = (): Promise<void> => navigate({ to: '/projects' });
  const confirmDeletion = (plan: CommandPlan): void =>
    open((close) => (
      <PlanDialog title={`Delete ${project.name}?`} action="Delete" {...{ plan, applied, close }}>
        <p>Its members lose their roles. Its secrets stay in {environmentPath(project, '')}.</p>
      </PlanDialog>
    ));
  return (
    <div className="row">
      <button type="button" className="button" hidden={!useMayManage(project.name, 'update')} onClick={edit}>
        Edit
      </button>
      {useMayManage(project.name, 'delete') && (
        <ActionButton
          verb="Delete"
          of={project.name}
          label="Delete"
          className="button"
          act={() => callProjects(client, (send) => planDeletion(send, project))}
          failed="Read failed."
          after={confirmDeletion}
        />
      )}
      {dialog}
    </div>
  );
}

function Tabs({ project }: { readonly project: Project }): ReactElement {
  const navigate = useNavigate();
  const { hash } = useLocation();
  const [onCall] = onCallEnvironments(project);
  const tabs = TABS.filter((each) => each !== 'On-call' || onCall);
  const tab = tabs.find((each) => each.toLowerCase() === hash) ?? 'Environments';
  const choose = (chosen: string): void => void navigate({ to: '.', hash: chosen.toLowerCase(), replace: true });
  const report = useQuery({
    queryKey: ['projects', 'report', project.name],
    queryFn: ({ client, signal }) => callProjects(client, (send) => showProject(send, project.name), signal),
    ...PER_QUESTION,
  });
  const { members, warnings = [] } = report.data ?? {};
  const run = commandOf('run', [
    '-recursive',
    `-path=${environmentPath(project, project.environments[0]?.name ?? '')}`,
  ]);
  const init = commandOf('project init', [`-address=${location.origin}`], project.name);
  return (
    <>
      <div className="bar">
        <ChoiceBar label="View" choices={tabs} chosen={tab} choose={choose} />
      </div>
      {tab === 'Environments' && (
        <>
          <Environments project={project} />
          <Told label="Run command" text={`${run} -- npm start`} />
          <Told label="Command for the project file" text={init} />
          <p className="foot">It writes .coffer.json. Commit that, and teammates need no address or path.</p>
        </>
      )}
      {tab === 'Members' && members && <Members project={project} members={members} />}
      {tab === 'Members' && report.data && !members && <p className="read">Ask an owner or an administrator.</p>}
      {tab === 'Connections' && <Connections project={project} />}
      {tab === 'Access' && <ProjectAccess project={project} />}
      {tab === 'On-call' && onCall && <OnCall project={project} environment={onCall.name} />}
      {warnings.map((text) => (
        <p key={text} className="trouble dependents">
          {inFormWords(text)}
        </p>
      ))}
      <Loaded query={report} path={groupPath(settingsName(project.name))}>
        {({ unknown }) => unknown.length > 0 && <p className="foot">You cannot check: {unknown.join('; ')}.</p>}
      </Loaded>
    </>
  );
}
