import { useState } from 'react';
import type { ReactElement } from 'react';
import { readFailure } from '../../api/api-error.ts';
import { keepsVersions } from '../../api/mounts.ts';
import { outdated } from '../../api/writes.ts';
import { CodeEditor } from '../../editor/code-editor.tsx';
import { useDraftGuard } from '../../editor/drafts.ts';
import type { ActionFailure } from '../../parts/action.ts';
import { ChoiceBar } from '../../parts/choice-bar.tsx';
import { isInDoubt, notDone } from '../../parts/not-done.ts';
import { say } from '../../parts/said.tsx';
import { useAction } from '../../parts/use-action.ts';
import { loadValues, saveDraft } from '../../secrets/save-draft.ts';
import type { SaveResult } from '../../secrets/save-draft.ts';
import { beginDraft, jsonOf, jsonProblem, withJson } from '../../secrets/secret-draft.ts';
import type { Snapshot } from '../../secrets/secret-draft.ts';
import { dataPath } from '../../secrets/store.ts';
import type { Place } from '../../secrets/store.ts';
import { KeyInputs } from './key-inputs.tsx';
import { SaveBar } from './save-bar.tsx';
import { storeOf } from './secret-store.ts';
import type { Known } from './use-secret.ts';

const JSON_TAB = 'JSON (shows values)';

interface EditFormProps {
  readonly place: Place;
  readonly secret: Known;
  /** The secret when editing began. */
  readonly base: Snapshot;
  readonly close: () => void;
}

/** Edits a secret key by key, or whole as JSON. Both tabs show the same draft. */
export function EditForm({ place, secret, base, close }: EditFormProps): ReactElement {
  const [draft, setDraft] = useState(() => beginDraft(base));
  const [newKey, setNewKey] = useState('');
  const [isJson, setJson] = useState(false);
  const [isLoading, setLoading] = useState(false);
  const [wasInDoubt, setInDoubt] = useState(false);
  const { run, isBusy, failure, reset } = useAction();
  useDraftGuard(draft.edits.size > 0 || draft.json !== undefined || newKey !== '');
  const store = storeOf(place, secret);
  const invalid = draft.json === undefined ? undefined : jsonProblem(draft.json);
  const showJson = async (): Promise<void> => {
    setLoading(true);
    setDraft(await loadValues(draft, store).finally(() => setLoading(false)));
    setJson(true);
  };
  const choose = (tab: string): void => {
    if (isBusy || isLoading) return;
    if (tab === JSON_TAB) showJson().catch((error: unknown) => say(readFailure(error)));
    else if (invalid === undefined) setJson(false);
    else say('The form view is available only for a JSON object.');
  };
  const saved = (result: SaveResult): void => {
    if ('rebased' in result) {
      setDraft(result.rebased);
      // After "Discard my changes", the page must show the other user's version.
      return outdated.set({ path: dataPath(place) });
    }
    say(keepsVersions(place.mount) ? `Saved as version ${String(result.version)}.` : 'Saved.');
    close();
  };
  const onFailure = ({ error }: ActionFailure): void => setInDoubt(wasInDoubt || isInDoubt(error));
  const save = (): void => run({ act: () => saveDraft(draft, store), failed: 'Not saved.', after: saved, onFailure });
  const edit: typeof setDraft = (next) => {
    reset();
    setDraft(next);
  };
  const unadded = newKey.trim() === '' ? undefined : `Add the key ${newKey.trim()} in the form, or clear its name.`;
  return (
    <>
      <ChoiceBar
        label="Edit as"
        keepsDrafts
        choices={secret.mayRead && base.exists ? ['Form', JSON_TAB] : ['Form']}
        chosen={isJson ? JSON_TAB : 'Form'}
        choose={choose}
      />
      {/* A request works on the draft that it started with, so nothing may be typed meanwhile. */}
      <div inert={isBusy || isLoading}>
        {isJson && draft.base.values ? (
          <CodeEditor
            label="The secret as JSON"
            language="json"
            text={jsonOf(draft)}
            change={(json) => edit(withJson(draft, json))}
          />
        ) : (
          <KeyInputs draft={draft} change={edit} newKey={newKey} setNewKey={setNewKey} />
        )}
      </div>
      <SaveBar
        place={place}
        draft={draft}
        problem={invalid ?? unadded}
        failure={failure.error === undefined ? undefined : notDone(failure.what, failure.error)}
        isPerhapsOwn={wasInDoubt}
        isBusy={isBusy || isLoading}
        save={save}
        close={close}
      />
    </>
  );
}
