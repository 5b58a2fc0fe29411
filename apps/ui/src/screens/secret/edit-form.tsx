import { useState } from 'react';
import type { ReactElement } from 'react';
import { hasDuplicateKey, textOf } from '@coffer/secret-files';
import { keepsVersions } from '../../api/mounts.ts';
import { FOR_DISPLAY, readLatest, readValues } from '../../secrets/store.ts';
import type { Place, Values } from '../../secrets/store.ts';
import { readFailure } from '../../api/api-error.ts';
import { CodeEditor } from '../../editor/code-editor.tsx';
import { ChoiceBar } from '../../parts/choice-bar.tsx';
import { say } from '../../parts/said.tsx';
import { KeyInputs } from './key-inputs.tsx';
import { OverwriteBar } from './overwrite-bar.tsx';
import { SaveBar } from './save-bar.tsx';
import type { Draft } from './draft.ts';
import { changesIn, objectIn, withForm } from './json-form.ts';
import type { TextChanges } from './json-form.ts';
import type { Known } from './use-secret.ts';

interface EditFormProps {
  readonly place: Place;
  readonly secret: Known;
  readonly names: readonly string[];
  /** The newest one, when editing began. */
  readonly version: number;
  /** The newest version was deleted: there is nothing to begin with. */
  readonly isDeleted: boolean;
  readonly close: () => void;
}

/** The secret as JSON, beside what is stored. */
interface Whole {
  readonly before: Values;
  readonly json: string;
}

/**
 * A secret as a form, of which only what is filled is written, or whole as JSON. Each shows what was typed into the
 * other.
 */
export function EditForm({ place, secret, names, version, isDeleted, close }: EditFormProps): ReactElement {
  const [changes, setChanges] = useState<TextChanges>(new Map());
  const [whole, setWhole] = useState<Whole>();
  const [isJson, setJson] = useState(false);
  const [begun] = useState(version);
  const showJson = async (): Promise<void> => {
    if (!whole) {
      const latest = await readLatest(place, FOR_DISPLAY);
      const before = latest.version === begun ? latest.values : await readValues(place, begun);
      setWhole({ before, json: textOf(withForm(before, before, new Map(), changes)) });
    }
    setJson(true);
  };
  const showForm = (): void => {
    if (whole && draftOf(whole.json).kind === 'wrong') say('The form view is available only for a JSON object.');
    else setJson(false);
  };
  const draft: Draft = whole ? draftOf(whole.json) : { kind: 'changes', changes };
  return (
    <>
      <ChoiceBar
        label="Edit as"
        keepsDrafts
        choices={secret.mayRead && !isDeleted ? ['Form', 'JSON (shows values)'] : ['Form']}
        chosen={isJson ? 'JSON (shows values)' : 'Form'}
        choose={(form) =>
          form === 'Form' ? showForm() : void showJson().catch((error: unknown) => say(readFailure(error)))
        }
      />
      {whole && isJson ? (
        <CodeEditor
          label="The secret as JSON"
          language="json"
          text={whole.json}
          change={(json) => setWhole({ ...whole, json })}
        />
      ) : whole ? (
        <WholeInputs whole={whole} change={setWhole} />
      ) : (
        <KeyInputs names={names} changes={changes} change={setChanges} />
      )}
      {keepsVersions(place.mount) ? (
        <SaveBar place={place} secret={secret} draft={draft} version={begun} isDeleted={isDeleted} close={close} />
      ) : (
        <OverwriteBar place={place} draft={draft} before={whole?.before} close={close} />
      )}
    </>
  );
}

function WholeInputs({
  whole,
  change,
}: {
  readonly whole: Whole;
  readonly change: (next: Whole) => void;
}): ReactElement {
  const { before, json } = whole;
  const now = objectIn(json);
  const shown = changesIn(before, now);
  return (
    <KeyInputs
      names={[...new Set([...Object.keys(before), ...Object.keys(now)])]}
      changes={shown}
      change={(next) => change({ before, json: textOf(withForm(before, now, shown, next)) })}
    />
  );
}

function draftOf(json: string): Draft {
  try {
    objectIn(json);
    if (hasDuplicateKey(json)) return { kind: 'wrong', reason: 'A key is defined twice.' };
    return { kind: 'whole', json };
  } catch (error) {
    if (error instanceof TypeError) return { kind: 'wrong', reason: 'Expected an object: { "key": "value" }.' };
    // The engine's message may quote what was typed: only the place is told.
    const place = error instanceof SyntaxError ? /line \d+ column \d+/.exec(error.message)?.[0] : undefined;
    return { kind: 'wrong', reason: `Invalid JSON${place === undefined ? '' : `: check ${place}`}.` };
  }
}
