import { useState } from 'react';
import type { ReactElement } from 'react';
import { textOf } from '@coffer/secret-files';
import type { ApiError } from '../../api/api-error.ts';
import { fieldError } from '../../parts/field-error.ts';
import { FormFailure } from '../../parts/form-failure.tsx';
import { LinesInput } from '../../parts/lines-input.tsx';
import { editedKeys, withEdit, withoutEdit } from '../../secrets/secret-draft.ts';
import type { SecretDraft } from '../../secrets/secret-draft.ts';

const NEW_KEY = 'Name of a new key';

interface DraftProps {
  readonly draft: SecretDraft;
  readonly change: (draft: SecretDraft) => void;
}

interface KeyInputsProps extends DraftProps {
  /** A name that is typed and not yet added. */
  readonly newKey: string;
  readonly setNewKey: (name: string) => void;
}

/** An input for each key, and a row for a new one. A stored key whose input stays empty keeps its value. */
export function KeyInputs({ draft, change, newKey, setNewKey }: KeyInputsProps): ReactElement {
  const keys = [...new Set([...(draft.base.names ?? []), ...editedKeys(draft)])];
  const [focused, setFocused] = useState(keys[0]);
  const [error, setError] = useState<ApiError>();
  const add = (): void => {
    const name = newKey.trim();
    if (name === '') return;
    if (keys.includes(name)) return setError(fieldError(NEW_KEY, `the secret already has the key "${name}"`));
    change(withEdit(draft, name, ''));
    setFocused(name);
    setNewKey('');
  };
  return (
    <table className="keys">
      <thead>
        <tr>
          <th>Key</th>
          <th>New value</th>
          <th>
            <span className="hide">Action</span>
          </th>
        </tr>
      </thead>
      <tbody>
        {keys.map((key) => (
          <KeyRow key={key} name={key} draft={draft} change={change} autoFocus={key === focused} />
        ))}
        <tr>
          <td colSpan={3}>
            <form
              className="row"
              onSubmit={(event) => {
                event.preventDefault();
                add();
              }}
            >
              <input
                className="well-edit new-key"
                aria-label={NEW_KEY}
                placeholder="Another key"
                autoComplete="off"
                spellCheck={false}
                value={newKey}
                onChange={(event) => {
                  setError(undefined);
                  setNewKey(event.target.value);
                }}
              />
              <button className="button small">Add key</button>
              {error && <FormFailure what="Not added." error={error} />}
            </form>
          </td>
        </tr>
      </tbody>
    </table>
  );
}

function KeyRow(props: DraftProps & { readonly name: string; readonly autoFocus: boolean }): ReactElement {
  const { name, draft, change, autoFocus } = props;
  const isStored = draft.base.names?.includes(name) ?? false;
  const isEdited = draft.edits.has(name);
  const value = draft.edits.get(name);
  const isRemoved = isEdited && value === undefined;
  const verb = isRemoved ? 'Keep' : 'Remove';
  return (
    <tr>
      <th scope="row">{name}</th>
      <td>
        <LinesInput
          className="well-edit"
          aria-label={`New value of ${name}`}
          placeholder={isRemoved ? 'Will be removed' : isEdited ? 'Will be empty' : 'Unchanged'}
          autoFocus={autoFocus}
          disabled={isRemoved}
          value={value === undefined ? '' : textOf(value)}
          type={(text) => change(isStored && text === '' ? withoutEdit(draft, name) : withEdit(draft, name, text))}
        />
      </td>
      <td className="n">
        <button
          type="button"
          className={isRemoved ? 'link' : 'link danger'}
          aria-label={`${verb} ${name}`}
          onClick={() => change(isStored && !isRemoved ? withEdit(draft, name, undefined) : withoutEdit(draft, name))}
        >
          {verb}
        </button>
      </td>
    </tr>
  );
}
