import { useState } from 'react';
import type { ReactElement } from 'react';
import { useSearch } from '@tanstack/react-router';
import type { ActionFailure } from '../../parts/action.ts';
import { FormFailure } from '../../parts/form-failure.tsx';
import { fromLocal } from '../../words/local-time.ts';
import type { IncidentQuery } from './incident-api.ts';

const SUBJECTS = {
  token: 'Token',
  accessor: 'Accessor',
  entity_id: 'User or entity ID',
  value: 'Password or key',
} as const;
type SubjectField = keyof typeof SUBJECTS;

interface IncidentFormProps {
  readonly failure: ActionFailure;
  readonly submit: (query: IncidentQuery) => void;
}

interface SubjectInputProps {
  readonly field: SubjectField;
  readonly value: string;
  readonly change: (value: string) => void;
}

/** A value gets a text area, since a line of input would drop the line breaks of a private key. */
function SubjectInput({ field, value, change }: SubjectInputProps): ReactElement {
  const shared = { value, required: true, autoComplete: 'off', spellCheck: false };
  return (
    <label className="field grow">
      {SUBJECTS[field]}
      {field === 'value' ? (
        <textarea
          {...shared}
          className="short dots"
          rows={2}
          data-field="value"
          onChange={(event) => change(event.target.value)}
        />
      ) : (
        <input
          {...shared}
          type={field === 'token' ? 'password' : 'text'}
          data-field={field === 'entity_id' ? 'name' : field}
          placeholder={field === 'entity_id' ? 'userpass/ann' : undefined}
          onChange={(event) => change(event.target.value)}
        />
      )}
    </label>
  );
}

/** What has leaked, and the period to search. */
export function IncidentForm({ failure, submit }: IncidentFormProps): ReactElement {
  const { entity } = useSearch({ from: '/incident' });
  const [field, setField] = useState<SubjectField>(entity ? 'entity_id' : 'token');
  const [value, setValue] = useState(entity ?? '');
  const [since, setSince] = useState('');
  const [until, setUntil] = useState('');
  const choose = (next: SubjectField): void => {
    // A masked text must not turn up in a field that shows it.
    if (field === 'value') setValue('');
    setField(next);
  };
  return (
    <form
      className="incident-form"
      role="search"
      aria-label="Incident"
      onSubmit={(event) => {
        event.preventDefault();
        const [start, end] = [fromLocal(since), fromLocal(until)];
        submit({ [field]: value.trim(), ...(start && { start_time: start }), ...(end && { end_time: end }) });
      }}
    >
      <label className="field">
        Search by
        <select value={field} onChange={(event) => choose(event.target.value as SubjectField)}>
          {Object.entries(SUBJECTS).map(([name, label]) => (
            <option key={name} value={name}>
              {label}
            </option>
          ))}
        </select>
      </label>
      <SubjectInput field={field} value={value} change={setValue} />
      <label className="field">
        Since (optional)
        <input
          type="datetime-local"
          data-field="start_time"
          value={since}
          onChange={(event) => setSince(event.target.value)}
        />
      </label>
      <label className="field">
        Until (optional)
        <input
          type="datetime-local"
          data-field="end_time"
          value={until}
          onChange={(event) => setUntil(event.target.value)}
        />
      </label>
      <button className="button primary">Create report</button>
      <FormFailure {...failure} />
    </form>
  );
}
