import { useEffect, useRef } from 'react';
import type { ReactElement, ReactNode } from 'react';
import { Link } from '@tanstack/react-router';
import { OUTCOME_LABELS, callerOf } from '../../audit/audit-log.ts';
import type { AuditEntry } from '../../audit/audit-log.ts';
import { WhyLink } from '../../audit/why-link.tsx';
import { copy } from '../../parts/copy.ts';
import { momentExactly } from '../../words/time.ts';

interface EntryDetailProps {
  readonly found: AuditEntry;
  readonly close: () => void;
}

/** One entry beside the list: first what happened, then all that the log has of it. */
export function EntryDetail({ found, close }: EntryDetailProps): ReactElement {
  const { node_id: node, outcome, entry } = found;
  const { auth, request, time, error } = entry;
  const { path, operation, id, remote_address: address } = request;
  const closing = useRef(close);
  useEffect(() => {
    closing.current = close;
  });
  useEffect(() => {
    const escape = (event: KeyboardEvent): void => {
      if (event.key === 'Escape') closing.current();
    };
    addEventListener('keydown', escape);
    return () => removeEventListener('keydown', escape);
  }, []);
  const text = JSON.stringify(entry, null, 2);
  return (
    <aside className="entry" aria-label="Request details">
      <h2>
        {found.events?.includes('held') ? 'Pending approval' : OUTCOME_LABELS[outcome]}
        <button type="button" className="link" onClick={close}>
          Close
        </button>
      </h2>
      <dl>
        <Fact name="Time">{momentExactly(time)}</Fact>
        <Fact name="User">
          {callerOf(found) === undefined ? (
            'unauthenticated'
          ) : (
            <Link to="/audit" search={{ name: callerOf(found) }}>
              {callerOf(found)}
            </Link>
          )}
        </Fact>
        <Fact name="Request">
          {operation}{' '}
          <Link to="/audit" search={{ path }}>
            <code>{path}</code>
          </Link>
        </Fact>
        {request.namespace?.path !== undefined && <Fact name="Namespace">{request.namespace.path}</Fact>}
        <Fact name="Client address">
          <Link to="/audit" search={{ address }}>
            {address}
          </Link>
        </Fact>
        {request.reason !== undefined && (
          <Fact name="Stated reason">
            <bdi>{request.reason}</bdi>
          </Fact>
        )}
        <Fact name="Node">{node}</Fact>
        {error !== undefined && <Fact name="Reason">{auth?.policy_results?.reason ?? error.trim()}</Fact>}
      </dl>
      <p className="row">
        <WhyLink found={found} className="button">
          Explain denial
        </WhyLink>
        <Link className="button" to="/audit" search={{ request: id }}>
          Show only this request
        </Link>
        <button type="button" className="button" onClick={() => void copy(text, 'the entry')}>
          Copy
        </button>
      </p>
      <pre className="snippet" tabIndex={0}>
        {text}
      </pre>
    </aside>
  );
}

const Fact = ({ name, children }: { readonly name: string; readonly children: ReactNode }): ReactElement => (
  <div>
    <dt>{name}</dt>
    <dd>{children}</dd>
  </div>
);
