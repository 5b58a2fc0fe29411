import { useState } from 'react';
import type { ReactElement, ReactNode } from 'react';
import { Link, useNavigate, useSearch } from '@tanstack/react-router';
import { useCapabilities } from '../../api/capabilities.ts';
import { namespace } from '../../api/namespace.ts';
import { needsReview, progressOf, titleOf } from '../../approvals/request-text.ts';
import { Status } from '../../approvals/status.tsx';
import { useMayList, useRequests } from '../../approvals/use-waiting.ts';
import type { RequestSummary } from '../../approvals/use-waiting.ts';
import { ActForm } from '../../parts/act-form.tsx';
import { PageHead } from '../../parts/page-head.tsx';
import { ago } from '../../words/time.ts';
import { RowAction, useDialog } from '../admin/actions.tsx';
import { Loaded } from '../admin/loaded.tsx';
import { ADMIN_PATHS } from '../admin/paths.ts';
import { Table } from '../admin/table.tsx';
import type { Column } from '../admin/table.tsx';
import { Revoke } from './dialogs.tsx';
import { ReviewPage } from './review.tsx';
import './approvals.css';

/** The requests that control groups hold, or one of them. */
export function Approvals(): ReactElement {
  const { request } = useSearch({ from: '/approvals' });
  return request ? <ReviewPage key={request} accessor={request} /> : <Inbox />;
}

function Inbox(): ReactElement {
  const mayApprove = useCapabilities([ADMIN_PATHS.authorize]).may(ADMIN_PATHS.authorize, 'update');
  const mayList = useMayList();
  const query = useRequests(true, mayList === true);
  return (
    <>
      <PageHead title="Approvals">
        <p>Requests that need the approval of others. Outcomes are kept for 7 days.</p>
      </PageHead>
      {mayList === false ? (
        <p className="read">Your policies do not let you see requests.</p>
      ) : (
        <Loaded query={query} path="sys/control-group/reviews/">
          {(requests) => <Lists requests={requests} mayApprove={mayApprove} />}
        </Loaded>
      )}
      {mayApprove && <Lookup />}
    </>
  );
}

const COLUMNS: readonly Column<RequestSummary>[] = [
  {
    title: 'Request',
    cell: (row) => (
      <>
        {row.caller_role === 'none' ? (
          titleOf(row)
        ) : (
          <Link to="/approvals" search={{ request: row.accessor }}>
            {titleOf(row)}
          </Link>
        )}
        <small>{row.reason}</small>
      </>
    ),
  },
  {
    title: 'Requester',
    cell: (row) => (
      <>
        {row.caller_role === 'requester' ? 'You' : row.client_name}
        <small>{ago(row.creation_time)}</small>
      </>
    ),
  },
  {
    title: 'Status',
    cell: (row) => (
      <>
        <Status request={row} />
        <small>{row.outcome ? row.outcome.reason : !row.outdated && progressOf(row)}</small>
      </>
    ),
  },
];

interface ListProps {
  readonly title: string;
  readonly rows: readonly RequestSummary[];
  /** Without it, an empty list is not shown. */
  readonly empty?: string;
  readonly actions?: (row: RequestSummary) => ReactNode;
}

const ROWS_AT_ONCE = 25;

function List({ title, rows, empty = '', ...rest }: ListProps): ReactElement | undefined {
  const [count, setCount] = useState(ROWS_AT_ONCE);
  if (rows.length === 0 && !empty) return undefined;
  return (
    <section className="request-list" aria-label={title}>
      <h2>{title}</h2>
      <Table rows={rows.slice(0, count)} keyOf={({ accessor }) => accessor} columns={COLUMNS} empty={empty} {...rest} />
      {rows.length > count && (
        <button type="button" className="button admin-pager" onClick={() => setCount(count + ROWS_AT_ONCE)}>
          Show more
        </button>
      )}
    </section>
  );
}

/** A token is revoked in its own namespace. */
const revokePathOf = ({ namespace_path: path }: RequestSummary): string =>
  `${path.slice(namespace().length).replace(/^\//, '')}auth/token/revoke-accessor`;

function Lists({
  requests,
  mayApprove,
}: {
  readonly requests: readonly RequestSummary[];
  readonly mayApprove: boolean;
}): ReactElement {
  const openFirst = requests.toSorted((a, b) => Number(a.outcome !== null) - Number(b.outcome !== null));
  const as = (role: RequestSummary['caller_role']): RequestSummary[] =>
    openFirst.filter((one) => one.caller_role === role);
  const { may } = useCapabilities([...new Set(as('none').map(revokePathOf))]);
  const [dialog, open] = useDialog();
  const revoke = (request: RequestSummary): ReactNode =>
    may(revokePathOf(request), 'update') && (
      <RowAction
        verb="Revoke"
        of={titleOf(request)}
        isDestructive
        run={() => open((close) => <Revoke request={request} close={close} />)}
      />
    );
  return (
    <>
      <List
        title="To review"
        rows={requests.filter(needsReview)}
        empty={mayApprove ? 'No pending requests need your review.' : ''}
      />
      <List
        title="Your requests"
        rows={as('requester')}
        empty={mayApprove ? '' : 'No recent requests. When an action needs approval, you can request it there.'}
      />
      <List title="Reviewed or closed" rows={as('approver').filter((one) => !needsReview(one))} />
      <List title="Other pending requests" rows={as('none')} actions={revoke} />
      {dialog}
    </>
  );
}

/** For an approver who was sent an accessor. */
function Lookup(): ReactElement {
  const [text, setText] = useState('');
  const navigate = useNavigate();
  const request = text.trim();
  return (
    <section>
      <h2>Find a request</h2>
      <ActForm
        action="Look up"
        isReady={request !== ''}
        act={() => navigate({ to: '/approvals', search: { request } })}
      >
        <label className="field">
          Accessor
          <input autoComplete="off" spellCheck={false} value={text} onChange={(event) => setText(event.target.value)} />
        </label>
      </ActForm>
    </section>
  );
}
