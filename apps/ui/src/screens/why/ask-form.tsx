import { useState } from 'react';
import type { ReactElement } from 'react';
import { useNavigate } from '@tanstack/react-router';
import { useCapabilities } from '../../api/capabilities.ts';
import { FormFailure } from '../../parts/form-failure.tsx';
import { useAsk } from '../../parts/use-ask.ts';
import { OF, useMayUse } from '../access/access-api.ts';
import { OPERATIONS, operationOf, searchOf } from './explained.ts';
import type { Asked } from './explained.ts';

const OTHERS = 'sys/capabilities-accessor';
const NOBODY = { name: '', accessor: '', policies: '', entity: '' } as const;

interface AskFormProps {
  readonly asked: Asked;
  /** What the server found wrong with `asked`. */
  readonly error: Error | undefined;
}

/** The question stays about the same person or token until another one is typed. */
export function AskForm({ asked, error }: AskFormProps): ReactElement {
  const navigate = useNavigate();
  const { may } = useCapabilities([OTHERS]);
  const mayReview = useMayUse(OF);
  const ask = useAsk(['explained'], asked, (next) => navigate({ to: '/why', search: searchOf(next) }));
  const [typed, setTyped] = useState(asked);
  const question = JSON.stringify(asked);
  const [shown, setShown] = useState(question);
  if (shown !== question) {
    // A link changes the question, too. The form stays, and keeps the focus.
    setShown(question);
    setTyped(asked);
  }
  const set = (change: Partial<Asked>): void => setTyped((before) => ({ ...before, ...change }));
  const input = (field: 'name' | 'accessor' | 'path', label: string, placeholder: string): ReactElement => (
    <label className={field === 'path' ? 'field grow' : 'field'}>
      {label}
      <input
        className={field === 'path' ? 'mono' : undefined}
        data-field={field}
        required={field === 'path'}
        value={typed[field]}
        placeholder={placeholder}
        autoComplete="off"
        spellCheck={false}
        onChange={(event) => set({ ...(field !== 'path' && NOBODY), [field]: event.target.value })}
      />
    </label>
  );
  return (
    <form
      className="ask"
      role="search"
      aria-label="Request to explain"
      onSubmit={(event) => {
        event.preventDefault();
        ask({ ...typed, path: typed.path.trim(), name: typed.name.trim(), accessor: typed.accessor.trim() });
      }}
    >
      {mayReview && input('name', 'User', 'empty for yourself')}
      {may(OTHERS, 'update') && input('accessor', 'Token accessor', 'empty for your own token')}
      <label className="field">
        Operation
        <select value={typed.operation} onChange={(event) => set({ operation: operationOf(event.target.value) })}>
          {OPERATIONS.map((name) => (
            <option key={name}>{name}</option>
          ))}
        </select>
      </label>
      {input('path', 'Path', 'secret/shop/stripe')}
      <p className="field">
        <span aria-hidden="true">&nbsp;</span>
        <button className="button primary ask-now">Explain</button>
      </p>
      <FormFailure what="Not explained." error={error} />
    </form>
  );
}
