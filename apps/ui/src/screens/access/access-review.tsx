import { useState } from 'react';
import type { ReactElement } from 'react';
import { useNavigate, useSearch } from '@tanstack/react-router';
import { PageHead } from '../../parts/page-head.tsx';
import { useAsk } from '../../parts/use-ask.ts';
import { UnusedRoles } from '../usage/unused-roles.tsx';
import { RemoveLink } from './access-links.tsx';
import { AccessReport } from './access-report.tsx';

/** `/access?path=PATH` or `/access?name=NAME`. */
export function AccessReview(): ReactElement {
  const { path, name } = useSearch({ from: '/access' });
  const navigate = useNavigate();
  const subject = path ? { path } : name ? { name } : undefined;
  const asked = { field: name && !path ? 'name' : 'path', value: path ?? name ?? '' };
  const key = JSON.stringify(asked);
  const [draft, setDraft] = useState({ key, ...asked });
  if (draft.key !== key) setDraft({ key, ...asked });
  const isPath = draft.field === 'path';
  const isRemovable = name && !path && !/^(group|token|agent)\//.test(name);
  const ask = useAsk(['access-review'], asked, ({ field, value }) =>
    navigate({ to: '/access', search: { [field]: value } }),
  );
  return (
    <>
      <PageHead title="Access review" action={isRemovable ? <RemoveLink name={name} /> : <UnusedRoles />}>
        <p>Find out who can access a secret, or what a person, role or group can access.</p>
      </PageHead>
      <form
        className="incident-form"
        role="search"
        aria-label="Access review"
        onSubmit={(event) => {
          event.preventDefault();
          ask({ field: draft.field, value: draft.value.trim() });
        }}
      >
        <label className="field">
          Search by
          <select value={draft.field} onChange={(event) => setDraft({ key, field: event.target.value, value: '' })}>
            <option value="path">Path</option>
            <option value="name">Name</option>
          </select>
        </label>
        <label className="field grow">
          {isPath ? 'Secret or API path' : 'User, role, entity or group'}
          <input
            required
            value={draft.value}
            placeholder={isPath ? 'secret/shop/prod' : 'userpass/ann, approle/ci, entity/NAME or group/NAME'}
            autoComplete="off"
            spellCheck={false}
            onChange={(event) => setDraft({ ...draft, value: event.target.value })}
          />
        </label>
        <button className="button primary">Review</button>
      </form>
      {subject && <AccessReport key={key} subject={subject} />}
    </>
  );
}
