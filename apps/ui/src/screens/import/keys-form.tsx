import { useState } from 'react';
import type { ReactElement } from 'react';
import { giveKeys } from '../../import/import-job.ts';
import { FormFailure } from '../../parts/form-failure.tsx';
import { useAction } from '../../parts/use-action.ts';

interface KeysFormProps {
  readonly needed: number;
  /** Why the last ones did not fit; '' at first. */
  readonly failure: string;
}

/** Takes the unseal keys of the other server. */
export function KeysForm({ needed, failure }: KeysFormProps): ReactElement {
  const [keys, setKeys] = useState<readonly string[]>([]);
  const { run, isBusy, failure: refusal } = useAction();
  const places = Array.from({ length: needed }, (_, at) => at);
  const give = (): Promise<void> => {
    setKeys([]);
    return giveKeys(places.map((at) => keys[at] ?? ''));
  };
  return (
    <form
      className="import-source"
      onSubmit={(event) => {
        event.preventDefault();
        run({ act: give, failed: 'Not opened.' });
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
      <FormFailure {...refusal} />
      {refusal.error === undefined && failure !== '' && (
        <p className="refused" role="alert">
          Could not open the snapshot: {failure}.
        </p>
      )}
      <p>
        <button className="button primary" disabled={isBusy}>
          Open the snapshot
        </button>
      </p>
    </form>
  );
}
