import { useState } from 'react';
import type { ReactElement } from 'react';
import { useQueryClient } from '@tanstack/react-query';
import { sentenceOf } from '../../api/api-error.ts';
import { giveKeys } from '../../import/import-job.ts';

interface KeysFormProps {
  readonly needed: number;
  /** Why the last ones did not fit; '' at first. */
  readonly failure: string;
}

/** Takes the unseal keys of the other server. */
export function KeysForm({ needed, failure }: KeysFormProps): ReactElement {
  const queries = useQueryClient();
  const [keys, setKeys] = useState<readonly string[]>([]);
  const [refusal, setRefusal] = useState('');
  const places = Array.from({ length: needed }, (_, at) => at);
  const give = async (): Promise<void> => {
    setKeys([]);
    setRefusal('');
    try {
      await giveKeys(places.map((at) => keys[at] ?? ''));
    } catch (error) {
      setRefusal(sentenceOf(error));
    }
    await queries.invalidateQueries({ queryKey: ['import-job'] });
  };
  const wrong = refusal || (failure && `Could not open the snapshot: ${failure}.`);
  return (
    <form
      className="import-source"
      onSubmit={(event) => {
        event.preventDefault();
        void give();
      }}
    >
      {places.map((at) => (
        <label className="field" key={at}>
          Unseal key {at + 1} of {needed}
          <input
            type="password"
            autoComplete="off"
            spellCheck={false}
            required
            value={keys[at] ?? ''}
            onChange={({ target }) => setKeys(places.map((each) => (each === at ? target.value : (keys[each] ?? ''))))}
          />
        </label>
      ))}
      <p className="hint">The keys are never stored, and are discarded when the import ends.</p>
      {wrong !== '' && (
        <p className="refused" role="alert">
          {wrong}
        </p>
      )}
      <p>
        <button className="button primary">Open the snapshot</button>
      </p>
    </form>
  );
}
