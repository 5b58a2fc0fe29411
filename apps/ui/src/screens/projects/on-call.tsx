import { useCallback, useState } from 'react';
import type { ReactElement } from 'react';
import { useQuery, useQueryClient } from '@tanstack/react-query';
import { accessListPath, accessPath, accessRequestPath, endAccess, listAccess, offersAccess } from '@coffer/projects';
import type { Project, TemporaryAccess } from '@coffer/projects';
import { callText } from '../../api/call.ts';
import { useCapabilities } from '../../api/capabilities.ts';
import { Question } from '../../parts/question.tsx';
import { callProjects, useOwnRoles } from '../../projects/queries.ts';
import { lasts, moment } from '../../words/time.ts';
import { NewButton, RowAction, useDialog } from '../admin/actions.tsx';
import { FormDialog } from '../admin/form-dialog.tsx';
import type { Field } from '../admin/form-field.tsx';
import { Loaded, Permitted } from '../admin/loaded.tsx';
import { Table } from '../admin/table.tsx';
import type { Column } from '../admin/table.tsx';
import { Answer } from '../engines/answer.tsx';

type Values = Readonly<{ environment: string; reason: string; isEmergency: boolean }>;
type Props = Readonly<{ project: Project }>;

const REFRESH_MS = 10_000;

const COLUMNS: readonly Column<TemporaryAccess>[] = [
  { title: 'Holder', cell: ({ clientName }) => <bdi>{clientName}</bdi>, note: ({ environment }) => environment },
  { title: 'Reason', cell: ({ reason }) => <bdi>{reason}</bdi> },
  { title: 'Approved by', cell: ({ approvedBy }) => approvedBy.join(', ') || 'Nobody: emergency' },
  {
    title: 'Ends',
    cell: ({ isValid, expireTime }) => (isValid ? moment(expireTime) : 'Ended'),
    note: ({ isValid }) => (isValid ? '' : 'Its credentials may still be valid.'),
  },
];

function fieldsFor(project: Project): readonly Field<Values>[] {
  const offered = project.environments.filter(({ name }) => offersAccess(project, name, 'on-call'));
  const choices = offered.map(({ name, onCallSeconds = 0 }) => [name, `${name}, for ${lasts(onCallSeconds)}`] as const);
  return [
    { name: 'environment', label: 'Environment', choices: Object.fromEntries(choices) },
    { name: 'reason', label: 'Reason', hint: 'Such as a ticket. Keep secrets out of it.', isRequired: true },
    {
      name: 'isEmergency',
      label: 'Emergency',
      hint: 'Pass MFA instead of waiting for an approver. This sends an event.',
      isShown: () => project.emergencyMfa !== undefined,
    },
  ];
}

/** The button that requests access, and then the token. */
function RequestAccess({ project }: Props): ReactElement | undefined {
  const client = useQueryClient();
  const [dialog, open] = useDialog();
  const [token, setToken] = useState<string>();
  const hideToken = useCallback(() => setToken(undefined), []);
  const isOnCall = useOwnRoles(project).split(', ').includes('on-call');
  const first = project.environments.find(({ name }) => offersAccess(project, name, 'on-call'));
  if (!isOnCall || !first) return undefined;
  const save = async ({ environment, reason, isEmergency }: Values): Promise<void> => {
    const kind = isEmergency ? 'emergency' : 'on-call';
    const path = await callProjects(client, (send) => accessRequestPath(send, project, environment, kind));
    const text = await callText('POST', path, { body: {}, reason });
    setToken((JSON.parse(text) as { auth: { client_token: string } }).auth.client_token);
  };
  const initial = { environment: first.name, reason: '', isEmergency: false };
  const request = (): void =>
    open((close) => (
      <FormDialog title="Request access" action="Request" fields={fieldsFor(project)} {...{ initial, save, close }} />
    ));
  return (
    <>
      <p className="row">
        <NewButton label="Request access" run={request} />
      </p>
      {token !== undefined && (
        <section>
          <h2>Your token</h2>
          <p>It is shown only now. Use it as VAULT_TOKEN, or sign in with it. Signing out here ends it.</p>
          <Answer data={{ token }} fields={[]} close={hideToken} />
        </section>
      )}
      {dialog}
    </>
  );
}

function LiveAccess({ project, path }: Props & Readonly<{ path: string }>): ReactElement {
  const client = useQueryClient();
  const [dialog, open] = useDialog();
  const query = useQuery({
    queryKey: ['projects', 'temporary access', project],
    queryFn: ({ signal }) => callProjects(client, (send) => listAccess(send, project), signal),
    refetchInterval: REFRESH_MS,
    staleTime: 0,
  });
  const { may } = useCapabilities((query.data ?? []).map(accessPath));
  const endButton = (access: TemporaryAccess): ReactElement | false => {
    const subject = `the access of ${access.clientName} to ${access.environment}`;
    const act = (): Promise<void> => callProjects(client, (send) => endAccess(send, [access]));
    const run = (): void =>
      open((close) => (
        <Question
          title={`End ${subject}?`}
          action="End"
          done={`Ended ${subject}.`}
          failed="Not confirmed."
          takesAway
          {...{ act, close }}
        >
          <p>Its token and its leased credentials are revoked.</p>
        </Question>
      ));
    return may(accessPath(access), 'delete') === true && <RowAction verb="End" of={subject} isDestructive run={run} />;
  };
  const keyOf = ({ accessor }: TemporaryAccess): string => accessor;
  return (
    <>
      <Loaded query={query} path={path}>
        {(rows) => <Table {...{ rows, keyOf }} columns={COLUMNS} actions={endButton} empty="Nobody has access now." />}
      </Loaded>
      {dialog}
    </>
  );
}

/** Requests, lists and ends temporary access. @param environment one that has it, or has had it */
export function OnCall({ project, environment }: Props & Readonly<{ environment: string }>): ReactElement {
  const path = `${accessListPath({ project: project.name, environment, kind: 'on-call' })}/`;
  return (
    <>
      <Permitted path={path}>
        <LiveAccess project={project} path={path} />
      </Permitted>
      <RequestAccess project={project} />
    </>
  );
}
