import { useState } from 'react';
import type { ReactElement } from 'react';
import { askData, askList } from '../../api/ask.ts';
import { useCapabilities } from '../../api/capabilities.ts';
import type { May } from '../../api/capabilities.ts';
import { namespace } from '../../api/namespace.ts';
import { nowMs } from '../../clock.ts';
import { ActForm } from '../../parts/act-form.tsx';
import { PageHead } from '../../parts/page-head.tsx';
import { Wait } from '../../parts/wait.tsx';
import { useSession } from '../../session/session.ts';
import { ago, lasts } from '../../words/time.ts';
import { RowAction, useDialog } from './actions.tsx';
import type { Open } from './actions.tsx';
import { Approve, Reject, RequestFacts, requesterOf } from './approval-dialogs.tsx';
import type { RequestStatus } from './approval-dialogs.tsx';
import { Loaded } from './loaded.tsx';
import { OwnRequests } from './own-requests.tsx';
import { usePages } from './pages.tsx';
import { ADMIN_PATHS } from './paths.ts';
import { Table } from './table.tsx';
import type { Column } from './table.tsx';
import type { KeyInfo } from '@coffer/api-types';

type PendingRequest = KeyInfo<'LIST sys/control-group/requests'>;

const { pendingRequests: PENDING, authorize: AUTHORIZE } = ADMIN_PATHS;
const STATUS = 'sys/control-group/request';
const REFRESH_MS = 30_000;

interface SectionProps {
  readonly may: May;
  readonly open: Open;
}

/** The requests that control groups hold. */
export function Approvals(): ReactElement {
  const { may, known } = useCapabilities([PENDING, AUTHORIZE, STATUS]);
  const [dialog, open] = useDialog();
  return (
    <>
      <PageHead title="Approvals">
        <p>Requests that a control group in a policy holds until other people approve them.</p>
      </PageHead>
      <OwnRequests open={open} />
      <section>
        <h2>Inbox</h2>
        {!known ? (
          <Wait />
        ) : may(PENDING, 'list') ? (
          <Inbox may={may} open={open} />
        ) : (
          <p className="read">
            The inbox needs the <code>list</code> capability on <code>{PENDING}</code>, which your token does not have.{' '}
            {may(STATUS, 'update') ? (
              'Ask the requester for the accessor of the wrapping token, and enter it below.'
            ) : (
              <>
                Finding a request by its accessor needs <code>update</code> on <code>{STATUS}</code>.
              </>
            )}
          </p>
        )}
      </section>
      {may(STATUS, 'update') && <Lookup may={may} open={open} />}
      {dialog}
    </>
  );
}

const Progress = ({ request }: { readonly request: PendingRequest }): ReactElement => (
  <>
    {request.approved ? 'Approved' : 'Pending'}
    {request.factors.map((factor, at) => (
      <small key={at}>
        {factor.approvals} of {factor.approvals_required} from{' '}
        {[...factor.group_names, ...factor.group_ids].join(' or ')}
      </small>
    ))}
  </>
);

type InboxRow = PendingRequest & { readonly accessor: string };

const COLUMNS: readonly Column<InboxRow>[] = [
  {
    title: 'Request',
    cell: (row) => (
      <>
        {row.request_operation} <code>{row.request_path}</code>
      </>
    ),
  },
  {
    title: 'Requester',
    cell: (row) => (
      <>
        {row.caller_role === 'requester' ? 'You' : requesterOf(row)}
        <small>{ago(row.creation_time)}</small>
      </>
    ),
  },
  { title: 'Status', cell: (row) => <Progress request={row} /> },
  { title: 'Expires in', isWide: true, cell: (row) => lasts((Date.parse(row.expire_time) - nowMs()) / 1000) },
];

/** A token is revoked in its own namespace. */
const revokePathOf = ({ namespace_path: path }: PendingRequest): string =>
  `${path.slice(namespace().length).replace(/^\//, '')}auth/token/revoke-accessor`;

function Inbox({ may, open }: SectionProps): ReactElement {
  const entityId = useSession().data?.entity_id;
  const { query, rows, pager } = usePages<PendingRequest>({
    queryKey: ['approvals'],
    list: (page, signal) => askList('LIST sys/control-group/requests', page, { signal }),
    refreshMs: () => REFRESH_MS,
  });
  const requests = rows
    .flatMap(({ key, info }) => (info ? [{ ...info, accessor: key }] : []))
    .sort((a, b) => a.creation_time.localeCompare(b.creation_time));
  const { may: mayRevoke } = useCapabilities([...new Set(requests.map(revokePathOf))]);
  const actions = (request: InboxRow): ReactElement => {
    const { accessor, approved, authorizations, caller_role: role } = request;
    const of = `${request.request_path} for ${request.request_entity.name}`;
    const isApprover = role === 'approver' && may(AUTHORIZE, 'update');
    const isWanted = isApprover && !approved && !authorizations.some(({ entity_id: id }) => id === entityId);
    return (
      <>
        {isWanted && (
          <RowAction
            verb="Approve"
            of={of}
            run={() => open((close) => <Approve accessor={accessor} request={request} close={close} />)}
          />
        )}
        {(isApprover || mayRevoke(revokePathOf(request), 'update')) && (
          <RowAction
            verb="Reject"
            of={of}
            isDestructive
            run={() =>
              open((close) => (
                <Reject
                  revokeIn={isApprover ? undefined : request.namespace_path}
                  accessor={accessor}
                  request={request}
                  close={close}
                />
              ))
            }
          />
        )}
      </>
    );
  };
  return (
    <>
      <Loaded query={query} path={PENDING}>
        {() => (
          <Table
            rows={requests}
            keyOf={({ accessor }) => accessor}
            columns={COLUMNS}
            actions={actions}
            empty="No pending requests."
          />
        )}
      </Loaded>
      {pager}
    </>
  );
}

/** For an approver who was sent an accessor, and need not be allowed to list requests. */
function Lookup({ may, open }: SectionProps): ReactElement {
  const [text, setText] = useState('');
  const [found, setFound] = useState<{ readonly accessor: string; readonly request: RequestStatus }>();
  const find = async (): Promise<void> => {
    const accessor = text.trim();
    setFound(undefined);
    const request = await askData('POST sys/control-group/request', { accessor });
    setFound({ accessor, request });
  };
  const decide = (Dialog: typeof Approve): void => {
    if (found) open((close) => <Dialog {...found} close={close} />);
    setFound(undefined);
  };
  return (
    <section>
      <h2>Find a request</h2>
      <ActForm action="Look up" isReady={text.trim() !== ''} act={find}>
        <label className="field">
          Accessor of the wrapping token
          <input autoComplete="off" spellCheck={false} value={text} onChange={(event) => setText(event.target.value)} />
        </label>
      </ActForm>
      <div role="status">
        {found && (
          <>
            <RequestFacts request={found.request} />
            <p>{found.request.approved ? 'It has all approvals.' : 'It needs further approvals.'}</p>
            {may(AUTHORIZE, 'update') && (
              <p className="row">
                {!found.request.approved && (
                  <button type="button" className="button" onClick={() => decide(Approve)}>
                    Approve…
                  </button>
                )}
                <button type="button" className="button" onClick={() => decide(Reject)}>
                  Reject…
                </button>
              </p>
            )}
          </>
        )}
      </div>
    </section>
  );
}
