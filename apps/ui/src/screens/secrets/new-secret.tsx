import { useState } from 'react';
import type { ReactElement } from 'react';
import { useQueryClient } from '@tanstack/react-query';
import { useNavigate } from '@tanstack/react-router';
import { useCapabilities } from '../../api/capabilities.ts';
import { keepsVersions } from '../../api/mounts.ts';
import type { Mount } from '../../api/mounts.ts';
import { LinesInput } from '../../parts/lines-input.tsx';
import { Question } from '../../parts/question.tsx';
import { say } from '../../parts/said.tsx';
import { useSettled } from '../../parts/use-settled.ts';
import { dataPath, forgetSecret, makeSecret } from '../../secrets/store.ts';

interface NewSecretProps {
  readonly store: Mount;
  /** As far as it is known. */
  readonly path: string;
  readonly close: () => void;
}

interface Entry {
  readonly name: string;
  readonly value: string;
}

const EMPTY: Entry = { name: '', value: '' };

/** Makes a secret where there is none yet. */
export function NewSecret({ store, path: begun, close }: NewSecretProps): ReactElement {
  const queries = useQueryClient();
  const navigate = useNavigate();
  const [path, setPath] = useState(begun);
  const [entries, setEntries] = useState<readonly Entry[]>([EMPTY]);
  const place = { mount: store, path: path.replaceAll(/^\/+|\/+$/g, '') };
  const settled = useSettled(place.path);
  const asked = dataPath({ ...place, path: settled });
  const { may, known } = useCapabilities(settled === '' ? [] : [asked]);
  const isRefused = settled !== '' && known && !may(asked, 'create', 'update');
  const filled = entries.filter(({ name }) => name !== '');
  const make = async (): Promise<void> => {
    const data = JSON.stringify(Object.fromEntries(filled.map(({ name, value }) => [name, value])));
    await makeSecret(place, data);
    say(`Created the secret${keepsVersions(store) ? ', as version 1' : ''}.`);
    await forgetSecret(queries, place);
    await navigate({ to: '/secret/$', params: { _splat: store.path + place.path } });
  };
  const set = (at: number, change: Partial<Entry>): void => {
    const next = entries.map((entry, index) => (index === at ? { ...entry, ...change } : entry));
    setEntries(next.at(-1)?.name === '' ? next : [...next, EMPTY]);
  };
  return (
    <Question
      title="New secret"
      action="Create"
      isReady={place.path !== '' && filled.length > 0 && !isRefused}
      act={make}
      close={close}
    >
      <div className="new-secret">
        <label className="field">
          Path in {store.path}
          <input
            className="mono"
            required
            autoFocus
            autoComplete="off"
            spellCheck={false}
            placeholder="shop/stripe"
            value={path}
            onChange={(event) => setPath(event.target.value)}
          />
        </label>
        {isRefused && <p className="refused">Your policies do not allow writing to this path.</p>}
        {entries.map(({ name, value }, at) => (
          <fieldset key={at} className="pair">
            <legend className="hide">Key {at + 1}</legend>
            <label className="field">
              Key
              <input
                className="mono"
                autoComplete="off"
                spellCheck={false}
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
