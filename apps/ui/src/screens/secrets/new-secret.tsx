import { useState } from 'react';
import type { ReactElement } from 'react';
import { LinesInput } from '../../parts/lines-input.tsx';
import { Question } from '../../parts/question.tsx';
import { keyField, valuesOfEntries } from '../../secrets/new-entries.ts';
import type { Entry } from '../../secrets/new-entries.ts';
import { useNewSecret } from './use-new-secret.tsx';
import type { NewSecretProps } from './use-new-secret.tsx';

const EMPTY: Entry = { name: '', value: '' };

/** Makes a secret where there is none yet. `keys` are suggested: those of the other environments. */
export function NewSecret({
  store,
  path,
  keys = [],
  close,
}: NewSecretProps & { readonly keys?: readonly string[] }): ReactElement {
  const { pathField, hasPath, create, done } = useNewSecret(store, path);
  const [entries, setEntries] = useState<readonly Entry[]>([...keys.map((name) => ({ name, value: '' })), EMPTY]);
  const isFilled = entries.some(({ name, value }, at) => value !== '' || (name.trim() !== '' && name !== keys[at]));
  const set = (at: number, change: Partial<Entry>): void => {
    const next = entries.map((entry, index) => (index === at ? { ...entry, ...change } : entry));
    setEntries(next.at(-1)?.name === '' ? next : [...next, EMPTY]);
  };
  return (
    <Question
      title="New secret"
      action="Create"
      isReady={hasPath && isFilled}
      act={() => create(valuesOfEntries(entries, keys))}
      done={done}
      close={close}
    >
      <div className="new-secret">
        {pathField}
        {keys.length > 0 && (
          <p>These keys come from the other environments. Those that you leave empty are left out.</p>
        )}
        {entries.map(({ name, value }, at) => (
          <fieldset key={at} className="pair">
            <legend className="hide">Key {at + 1}</legend>
            <label className="field">
              Key
              <input
                className="mono"
                autoComplete="off"
                spellCheck={false}
                data-field={keyField(at)}
                value={name}
                onChange={(event) => set(at, { name: event.target.value })}
              />
            </label>
            <label className="field">
              Value
              <LinesInput className="mono" value={value} type={(text) => set(at, { value: text })} />
            </label>
          </fieldset>
        ))}
      </div>
    </Question>
  );
}
