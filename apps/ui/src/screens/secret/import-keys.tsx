import { useState } from 'react';
import type { ReactElement } from 'react';
import { displayKey } from '@coffer/secret-files';
import { ApiError } from '../../api/api-error.ts';
import { keepsVersions } from '../../api/mounts.ts';
import { Question } from '../../parts/question.tsx';
import { saveDraft } from '../../secrets/save-draft.ts';
import { beginDraft } from '../../secrets/secret-draft.ts';
import type { SecretDraft, Snapshot } from '../../secrets/secret-draft.ts';
import type { Place } from '../../secrets/store.ts';
import { count } from '../../words/time.ts';
import { useImportFields } from './import-fields.tsx';
import { storeOf } from './secret-store.ts';
import type { Known } from './use-secret.ts';

interface ImportKeysProps {
  readonly place: Place;
  readonly secret: Known;
  /** The secret when the dialog opened. */
  readonly base: Snapshot;
  readonly close: () => void;
}

function conflictError({ base, incoming = 'unknown' }: SecretDraft): ApiError {
  const keys = incoming === 'unknown' || incoming.length === 0 ? 'this secret' : incoming.map(displayKey).join(', ');
  const change = base.exists ? `changed ${keys}` : 'deleted this secret';
  const next = 'The preview now starts from what is stored: check it, and import again';
  return new ApiError(409, `Somebody else ${change} while you were editing. ${next}`);
}

/** Merges the keys of a file into an existing secret. */
export function ImportKeys({ place, secret, base, close }: ImportKeysProps): ReactElement {
  const [draft, setDraft] = useState(() => beginDraft(base));
  const { values, fields } = useImportFields(draft.base);
  const edits = new Map(Object.entries(values ?? {}));
  const isVersioned = keepsVersions(place.mount);
  const save = async (): Promise<number> => {
    const result = await saveDraft({ ...draft, edits }, storeOf(place, secret));
    if ('version' in result) return result.version;
    setDraft(result.rebased);
    throw conflictError(result.rebased);
  };
  const done = (version: number): string =>
    `Imported ${count(edits.size, 'key')}${isVersioned ? ` as version ${String(version)}` : ''}.`;
  return (
    <Question title="Import keys" action="Import" isReady={edits.size > 0} act={save} done={done} close={close}>
      <div className="import-keys">
        <p>
          The secret keeps its other keys. {!isVersioned && 'This mount has no versions: replaced values are lost.'}
        </p>
        {fields}
      </div>
    </Question>
  );
}
