import { useState } from 'react';
import type { ReactElement } from 'react';
import { Link, useNavigate, useSearch } from '@tanstack/react-router';
import { useCapabilities } from '../../api/capabilities.ts';
import { RecentRefusals } from '../../audit/recent-refusals.tsx';
import { CopyAs } from '../../parts/copy-as.tsx';
import { Failure } from '../../parts/failure.tsx';
import { PageHead } from '../../parts/page-head.tsx';
import { Wait } from '../../parts/wait.tsx';
import { listed } from '../../words/time.ts';
import { ReviewLink } from '../access/access-links.tsx';
import { OPERATIONS, copiesOfQuestion, operationOf, useExplained } from './explained.ts';
import type { Asked } from './explained.ts';
import { Verdict } from './verdict.tsx';
import './why.css';

const OTHERS = 'sys/capabilities-accessor';

/** Which rule decides of a request, and what would grant it. Nothing is done at the path. */
export function Why(): ReactElement {
  const { path = '', operation = 'read', accessor = '', policies = '', entity = '' } = useSearch({ strict: false });
  const asked = { path, operation: operationOf(operation), accessor, policies, entity };
  const { data, error, isLoading } = useExplained(asked);
  return (
    <>
      <PageHead title="Explain access" action={<ReviewLink />} />
      <AskForm asked={asked} />
      {policies !== '' && (
        <p className="read">
          For a token with the policies {listed(policies.split(','))}.{' '}
          <Link to="/why" search={{ path, operation }}>
            {' '}
            Use your own token{' '}
          </Link>
        </p>
      )}
      {isLoading && <Wait />}
      {error && <Failure error={error} path="sys/internal/explain" operation="ask" />}
      {data && <Verdict explained={data} />}
      {data && <CopyAs forms={copiesOfQuestion(asked)} />}
      {path === '' && (
        <p className="read">
          Enter the API path of a request to see which policy rule decides it. The request is not executed.
        </p>
      )}
      <RecentRefusals />
    </>
  );
}

function AskForm({ asked }: { readonly asked: Asked }): ReactElement {
  const navigate = useNavigate();
  const { may } = useCapabilities([OTHERS]);
  const [typed, setTyped] = useState(asked);
  const question = JSON.stringify(asked);
  const [shown, setShown] = useState(question);
  if (shown !== question) {
    // Also by a link. The form stays, and the focus in it.
    setShown(question);
    setTyped(asked);
  }
  const set = (change: Partial<Asked>): void => setTyped((before) => ({ ...before, ...change }));
  return (
    <form
      className="ask"
      onSubmit={(event) => {
        event.preventDefault();
        const { path, operation, accessor } = typed;
        void navigate({
          to: '/why',
          search: { path: path.trim(), operation, ...(accessor === '' ? {} : { accessor: accessor.trim() }) },
        });
      }}
    >
      {may(OTHERS, 'update') && (
        <label className="field">
          Token accessor
          <input
            value={typed.accessor}
            placeholder="empty for your own token"
            autoComplete="off"
            spellCheck={false}
            onChange={(event) => set({ accessor: event.target.value })}
          />
        </label>
      )}
      <label className="field">
        Operation
        <select value={typed.operation} onChange={(event) => set({ operation: operationOf(event.target.value) })}>
          {OPERATIONS.map((name) => (
            <option key={name}>{name}</option>
          ))}
        </select>
      </label>
      <label className="field grow">
        Path
        <input
          className="mono"
          required
          value={typed.path}
          placeholder="secret/data/shop/stripe"
          autoComplete="off"
          spellCheck={false}
          onChange={(event) => set({ path: event.target.value })}
        />
      </label>
      <p className="field">
        <span aria-hidden="true">&nbsp;</span>
        <button className="button primary ask-now">Explain</button>
      </p>
    </form>
  );
}
