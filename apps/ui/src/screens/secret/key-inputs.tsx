import { useState } from 'react';
import type { ReactElement } from 'react';
import { LinesInput } from '../../parts/lines-input.tsx';

type Changes = ReadonlyMap<string, string | null>;

interface KeyInputsProps {
  readonly names: readonly string[];
  readonly changes: Changes;
  readonly change: (changes: Changes) => void;
}

/** An input for each key, and a row for a new one. What stays empty stays as it is. */
export function KeyInputs({ names, changes, change }: KeyInputsProps): ReactElement {
  const [added, setAdded] = useState<readonly string[]>([]);
  const [name, setName] = useState('');
  const set = (key: string, value: string | null): void => {
    const next = new Map(changes);
    if (value === '') next.delete(key);
    else next.set(key, value);
    change(next);
  };
  // A new key is among the names as soon as it has a value. It stays where it is typed.
  const keys = [...names.filter((key) => !added.includes(key)), ...added];
  const add = (): void => {
    if (name === '' || names.includes(name) || added.includes(name)) return;
    setAdded([...added, name]);
    setName('');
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
        {keys.map((key, at) => {
          const value = changes.get(key);
          return (
            <tr key={key}>
              <th scope="row">{key}</th>
              <td>
                <LinesInput
                  className="well-edit"
                  aria-label={`New value of ${key}`}
                  placeholder={value === null ? 'Will be removed' : added.includes(key) ? 'New' : 'Unchanged'}
                  autoFocus={at === (added.length > 0 ? keys.length - 1 : 0)}
                  disabled={value === null}
                  value={value ?? ''}
                  type={(text) => set(key, text)}
                />
              </td>
              <td className="n">
                {names.includes(key) && (
                  <button
                    type="button"
                    className={value === null ? 'link' : 'link danger'}
                    aria-label={`${value === null ? 'Keep' : 'Remove'} ${key}`}
                    onClick={() => set(key, value === null ? '' : null)}
                  >
                    {value === null ? 'Keep' : 'Remove'}
                  </button>
                )}
              </td>
            </tr>
          );
        })}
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
                aria-label="Name of a new key"
                placeholder="Another key"
                autoComplete="off"
                spellCheck={false}
                value={name}
                onChange={(event) => setName(event.target.value)}
              />
              <button className="button small">Add key</button>
            </form>
          </td>
        </tr>
      </tbody>
    </table>
  );
}
