import { useState } from 'react';
import type { ReactElement } from 'react';
import { useQueryClient } from '@tanstack/react-query';
import { assertUnchanged } from '../../api/conflict.ts';
import { keepsVersions } from '../../api/mounts.ts';
import { Question } from '../../parts/question.tsx';
import { say } from '../../parts/said.tsx';
import { FOR_DISPLAY, forgetSecret, overwriteSecret, readLatest, writeSecret } from '../../secrets/store.ts';
import type { Place, Values } from '../../secrets/store.ts';
import { count } from '../../words/time.ts';
import { useImportFields } from './import-fields.tsx';

interface ImportKeysProps {
  readonly place: Place;
  /** The secret when the dialog opened. */
  readonly original: Values;
  readonly saved: () => void;
  readonly close: () => void;
}

/** Merges the keys of a file into an existing secret. */
export function ImportKeys({ place, original, saved, close }: ImportKeysProps): ReactElement {
  const queries = useQueryClient();
  const [stored, setStored] = useState(original);
  const { values, fields } = useImportFields(stored);
  const save = async (): Promise<void> => {
    const keys = Object.keys(values ?? {});
    const latest = await readLatest(place, FOR_DISPLAY);
    // After a conflict the preview compares with the other user's values, and the next attempt may replace them.
    setStored(latest.values);
    assertUnchanged(stored, latest.values, keys);
    const json = JSON.stringify({ ...latest.values, ...values });
    const imported = `Imported ${count(keys.length, 'key')}`;
    if (keepsVersions(place.mount)) {
      say(`${imported} as version ${String(await writeSecret(place, json, latest.version, latest))}.`);
    } else {
      await overwriteSecret(place, json, latest);
      say(`${imported}.`);
    }
    saved();
    await forgetSecret(queries, place);
  };
  return (
    <Question title="Import keys" action="Import" isReady={values !== undefined} act={save} close={close}>
      <div className="import-keys">
        <p>
          The secret keeps its other keys.{' '}
          {!keepsVersions(place.mount) && 'This mount has no versions: replaced values are lost.'}
        </p>
        {fields}
      </div>
    </Question>
  );
}
