import { useState } from 'react';
import type { ReactElement } from 'react';
import type { Values } from '../../secrets/store.ts';
import { CheckList } from '../identity/fields.tsx';
import { ShareForm } from '../tools/share.tsx';

interface ShareKeysProps {
  readonly values: Values;
  readonly close: () => void;
}

/** Shares a copy of some keys of a secret by a one-time link. */
export function ShareKeys({ values, close }: ShareKeysProps): ReactElement {
  const [keys, setKeys] = useState<readonly string[]>(Object.keys(values));
  const chosen = Object.entries(values).filter(([key]) => keys.includes(key));
  return (
    <section className="share-keys" aria-label="Share once">
      <h2>
        Share once
        <button type="button" className="button small" autoFocus onClick={close}>
          Close
        </button>
      </h2>
      <ShareForm values={chosen.length === 0 ? undefined : Object.fromEntries(chosen)}>
        <CheckList
          label="Keys to share"
          options={Object.keys(values).map((key) => [key, key])}
          value={keys}
          set={setKeys}
        />
      </ShareForm>
    </section>
  );
}
