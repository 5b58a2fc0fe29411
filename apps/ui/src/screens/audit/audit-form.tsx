import { useState } from 'react';
import type { ReactElement } from 'react';
import { OUTCOME_LABELS, OUTCOMES } from '../../audit/audit-log.ts';
import type { AuditQuestion } from '../../audit/audit-log.ts';
import { fromLocal, toLocal } from '../../words/local-time.ts';

const OPERATIONS = ['read', 'create', 'update', 'patch', 'delete', 'list', 'scan'] as const;

interface AuditFormProps {
  readonly question: AuditQuestion;
  /** A text to be found in the entries. */
  readonly found: string;
  readonly ask: (question: AuditQuestion, found: string) => void;
}

/** The question as filters. What was found in a paste has a field of its own: it goes into no address. */
export function AuditForm({ question, found, ask }: AuditFormProps): ReactElement {
  const [typed, setTyped] = useState(question);
  const [asked, setAsked] = useState(question);
  if (asked !== question) {
    // Also by a link. The form stays, and the focus in it.
    setAsked(question);
    setTyped(question);
  }
  const [text, setText] = useState(found);
  const set = (change: AuditQuestion): void => setTyped((before) => ({ ...before, ...change }));
  const input = (name: 'path' | 'name' | 'address', label: string, hint: string): ReactElement => (
    <label className={name === 'path' ? 'field grow' : 'field'}>
      {label}
      <input
        className={name === 'path' ? 'mono' : ''}
        value={typed[name] ?? ''}
        placeholder={hint}
        autoComplete="off"
        spellCheck={false}
        onChange={(event) => set({ [name]: event.target.value })}
      />
    </label>
  );
  const choice = <T extends string>(
    name: 'operation' | 'outcome',
    label: string,
    choices: readonly T[],
    labels?: Record<T, string>,
  ): ReactElement => (
    <label className="field">
      {label}
      <select value={typed[name] ?? ''} onChange={(event) => set({ [name]: event.target.value })}>
        <option value="">any</option>
        {choices.map((each) => (
          <option key={each} value={each}>
            {labels?.[each].toLowerCase() ?? each}
          </option>
        ))}
      </select>
    </label>
  );
  const time = (name: 'since' | 'until', label: string): ReactElement => (
    <label className="field">
      {label}
      <input
        type="datetime-local"
        value={toLocal(typed[name])}
        onChange={(event) => set({ [name]: fromLocal(event.target.value) })}
      />
    </label>
  );
  return (
    <form
      className="audit-form"
      role="search"
      aria-label="Audit log"
      onSubmit={(event) => {
        event.preventDefault();
        const given = Object.entries(typed).map(([name, value]: [string, string | undefined]) => [name, value?.trim()]);
        ask(Object.fromEntries(given.filter(([, value]) => value)) as AuditQuestion, text.trim());
      }}
    >
      {input('path', 'Path', 'secret/shop/*')}
      {input('name', 'User', 'ann or userpass/ann')}
      {choice('operation', 'Operation', OPERATIONS)}
      {choice('outcome', 'Outcome', OUTCOMES, OUTCOME_LABELS)}
      {input('address', 'Client address', '10.0.0.7')}
      {time('since', 'Since')}
      {time('until', 'Until')}
      <label className="field grow">
        Token or value
        <input
          type="password"
          value={text}
          placeholder="for example, a leaked token"
          autoComplete="off"
          onChange={(event) => setText(event.target.value)}
        />
      </label>
      <p className="field">
        <span aria-hidden="true">&nbsp;</span>
        <button className="button primary ask-now">Search</button>
      </p>
    </form>
  );
}
