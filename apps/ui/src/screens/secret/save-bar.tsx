import type { ReactElement } from 'react';
import { displayKey, textOf } from '@coffer/secret-files';
import { keepsVersions } from '../../api/mounts.ts';
import { Well } from '../../parts/well.tsx';
import { conflictingKeys, editedKeys } from '../../secrets/secret-draft.ts';
import type { SecretDraft } from '../../secrets/secret-draft.ts';
import type { Place } from '../../secrets/store.ts';
import { listed } from '../../words/time.ts';

interface DraftProps {
  readonly place: Place;
  readonly draft: SecretDraft;
}

interface SaveBarProps extends DraftProps {
  /** Why the draft cannot be saved. */
  readonly problem: string | undefined;
  /** Why the last save failed. */
  readonly failure: string | undefined;
  /** The response to an earlier save was lost. */
  readonly isPerhapsOwn: boolean;
  readonly isBusy: boolean;
  readonly save: () => void;
  readonly close: () => void;
}

const Keys = ({ names }: { readonly names: readonly string[] }): ReactElement => (
  <code>{listed(names.map(displayKey))}</code>
);

function actionOf({ place, draft }: DraftProps): string {
  if (draft.incoming === undefined) return 'Save';
  const keepsTheirs = draft.base.exists && conflictingKeys(draft).length === 0;
  const action = keepsTheirs ? 'Save both' : 'Save mine';
  return keepsVersions(place.mount) ? `${action} as version ${String(draft.base.version + 1)}` : action;
}

/** Stays in sight below the editor, and says what a save would write and whose changes it would overwrite. */
export function SaveBar(props: SaveBarProps): ReactElement {
  const { place, draft, problem, failure, isPerhapsOwn, isBusy, save, close } = props;
  const isRebased = draft.incoming !== undefined;
  const isReady = problem === undefined && (draft.json !== undefined || editedKeys(draft).length > 0);
  return (
    <>
      <TheirValues draft={draft} />
      <div className="save">
        <p role="status">
          {isRebased && <Incoming place={place} draft={draft} isPerhapsOwn={isPerhapsOwn} />}{' '}
          {failure !== undefined && <span className="refused">{failure} What you typed is still here.</span>}
          {problem ?? (!isRebased && failure === undefined && <Intent place={place} draft={draft} />)}
        </p>
        <button type="button" className="button primary" disabled={isBusy || !isReady} onClick={save}>
          {actionOf(props)}
        </button>
        <button type="button" className="button" onClick={close}>
          {isRebased ? 'Discard my changes' : 'Cancel'}
        </button>
      </div>
    </>
  );
}

function Intent({ place, draft }: DraftProps): ReactElement {
  const names = editedKeys(draft);
  const { version } = draft.base;
  if (draft.json === undefined && names.length === 0) return <>Only the keys that you fill in are written.</>;
  return (
    <>
      Writes {draft.json === undefined ? <Keys names={names} /> : 'the whole secret'}
      {keepsVersions(place.mount)
        ? ` as version ${String(version + 1)}, if ${String(version)} is still the latest.`
        : ': this mount keeps no earlier versions.'}
    </>
  );
}

function headline({ place, draft: { base } }: DraftProps, isPerhapsOwn: boolean): string {
  if (!base.exists) return 'Not saved: someone else deleted this secret in the meantime.';
  const version = keepsVersions(place.mount) ? String(base.version) : undefined;
  if (isPerhapsOwn)
    return `${version ? `Version ${version}` : 'This secret'} was written in the meantime, possibly by your first attempt.`;
  return `Not saved: someone else ${version ? `wrote version ${version}` : 'changed this secret'} in the meantime.`;
}

function Incoming(props: DraftProps & { readonly isPerhapsOwn: boolean }): ReactElement {
  const { base, incoming = [] } = props.draft;
  const conflicts = conflictingKeys(props.draft);
  const consequence = (): ReactElement | string => {
    if (!base.exists) return 'Saving creates it again, with only the keys that you typed.';
    if (conflicts === 'unknown') return 'The changed keys cannot be determined: saving may overwrite them.';
    if (conflicts.length === 0) return 'The changes do not conflict.';
    return (
      <>
        You changed <Keys names={conflicts} /> too: saving overwrites their changes.
      </>
    );
  };
  return (
    <>
      <b>{headline(props, props.isPerhapsOwn)}</b>{' '}
      {base.exists && incoming !== 'unknown' && incoming.length > 0 && (
        <>
          That changed <Keys names={incoming} />.{' '}
        </>
      )}
      {consequence()}
    </>
  );
}

/** What a save would overwrite. In KV version 1, this is the last chance to see it. */
function TheirValues({ draft }: Pick<DraftProps, 'draft'>): ReactElement | null {
  const { exists, values } = draft.base;
  const conflicts = conflictingKeys(draft);
  if (!exists || !values || conflicts === 'unknown' || conflicts.length === 0) return null;
  return (
    <table className="keys" aria-label="Conflicts">
      <thead>
        <tr>
          <th>Key</th>
          <th>Their value</th>
        </tr>
      </thead>
      <tbody>
        {conflicts.map((key) => (
          <tr key={key}>
            <th scope="row">{key}</th>
            <td>
              {Object.hasOwn(values, key) ? (
                <Well label={`their value of ${key}`} read={() => Promise.resolve(textOf(values[key]))} />
              ) : (
                'Removed'
              )}
            </td>
          </tr>
        ))}
      </tbody>
    </table>
  );
}
