import { useState } from 'react';
import type { ReactElement } from 'react';
import { ApiError } from '../../api/api-error.ts';
import { FOR_DISPLAY, readValues } from '../../secrets/store.ts';
import type { Place, Values } from '../../secrets/store.ts';
import { CheckList } from '../identity/fields.tsx';
import { ShareForm } from '../tools/share.tsx';

interface ShareKeysProps {
  readonly place: Place;
  readonly names: readonly string[];
  readonly close: () => void;
}

/** Shares a copy of some keys of a secret by a one-time link. */
export function ShareKeys({ place, names, close }: ShareKeysProps): ReactElement {
  const [keys, setKeys] = useState(names);
  // The secret may have been edited since this panel opened.
  const read = async (): Promise<Values> => {
    const values = await readValues(place, 0, FOR_DISPLAY);
    const gone = keys.find((key) => !Object.hasOwn(values, key));
    if (gone !== undefined) throw new ApiError(404, `The key ${gone} no longer exists`);
    return Object.fromEntries(keys.map((key) => [key, values[key]]));
  };
  return (
    <section className="share-keys" aria-label="Share once">
      <h2>
        Share once
        <button type="button" className="button small" autoFocus onClick={close}>
          Close
        </button>
      </h2>
      <ShareForm isReady={keys.length > 0} read={read}>
        <CheckList label="Keys to share" options={names.map((key) => [key, key])} value={keys} set={setKeys} />
      </ShareForm>
    </section>
  );
}
