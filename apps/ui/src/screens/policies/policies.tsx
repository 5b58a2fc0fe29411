import { useState } from 'react';
import type { ReactElement } from 'react';
import { Link, useParams } from '@tanstack/react-router';
import { useCapabilities, useMayTry } from '../../api/capabilities.ts';
import { Failure } from '../../parts/failure.tsx';
import { Icon } from '../../parts/icon.tsx';
import { Needs } from '../../parts/needs.tsx';
import { PageHead } from '../../parts/page-head.tsx';
import { Search } from '../../parts/search.tsx';
import { Wait } from '../../parts/wait.tsx';
import { policyPath, usePolicyNames } from '../../policies/policy-api.ts';
import { PolicyEditor } from './policy-editor.tsx';
import './policies.css';

/** Fewer are seen at a glance. */
const SEARCHED_FROM = 10;

/** `/policies` begins a new one, for whom may write it; `/policies/NAME`. */
export function Policies(): ReactElement {
  const { _splat: chosen = '' } = useParams({ strict: false });
  const mayList = useMayTry(policyPath(''), 'list');
  const { data, error, isPending } = usePolicyNames(mayList === true);
  const names = data ?? [];
  const [query, setQuery] = useState('');
  const found = names.filter((each) => each.includes(query.trim().toLowerCase()));
  const { may, known } = useCapabilities([policyPath('*')]);
  const mayAdd = may(policyPath('*'), 'create', 'update');
  const first = names.find((each) => each !== 'root' && each !== 'default') ?? names[0];
  const name = chosen !== '' || mayAdd ? chosen : known ? first : undefined;
  return (
    <>
      <PageHead
        title="Policies"
        action={
          mayAdd &&
          chosen !== '' && (
            <Link to="/policies" className="button">
              <Icon name="plus" />
              New policy
            </Link>
          )
        }
      />
      {error && <Failure error={error} path="sys/policies/acl" operation="list" />}
      {mayList === false ? <Needs what="The list" capability="list" path={policyPath('')} /> : isPending && <Wait />}
      {names.length > SEARCHED_FROM && (
        <div className="bar">
          <Search label="Search policies" text={query} type={setQuery} />
          {found.length === 0 && <p role="status">No policy name contains “{query}”.</p>}
        </div>
      )}
      <div className="editor">
        <nav aria-label="Policies">
          {found.map((each) => (
            <Link
              key={each}
              to="/policies/$"
              params={{ _splat: each }}
              aria-current={each === name ? 'page' : undefined}
            >
              {each}
            </Link>
          ))}
        </nav>
        {name !== undefined && (
          <PolicyEditor key={name} name={name} isNew={name === '' || (data !== undefined && !data.includes(name))} />
        )}
      </div>
    </>
  );
}
