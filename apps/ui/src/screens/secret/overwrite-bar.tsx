import { useState } from 'react';
import type { ReactElement } from 'react';
import { useQueryClient } from '@tanstack/react-query';
import { differing } from '@coffer/secret-files';
import { notDone } from '../../parts/not-done.ts';
import { say } from '../../parts/said.tsx';
import { FOR_DISPLAY, forgetSecret, overwriteSecret, readLatest, withChanges } from '../../secrets/store.ts';
import type { Place, Values } from '../../secrets/store.ts';
import { listed } from '../../words/time.ts';
import type { Draft } from './draft.ts';
import { objectIn } from './json-form.ts';
import { SaveFoot } from './save-foot.tsx';

interface OverwriteBarProps {
  readonly place: Place;
  readonly draft: Draft;
  /** The secret as the person saw it; undefined: only some keys are written, and the others stay as they are. */
  readonly before: Values | undefined;
  readonly close: () => void;
}

interface State {
  readonly isBusy: boolean;
  readonly failure?: string;
  /** What others wrote meanwhile. */
  readonly found?: Values;
}

/** As `SaveBar`, for a store that keeps no versions: what others wrote meanwhile is looked for before it is lost. */
export function OverwriteBar({ place, draft, before, close }: OverwriteBarProps): ReactElement {
  const queries = useQueryClient();
  const [{ isBusy, failure, found }, setState] = useState<State>({ isBusy: false });
  const names = draft.kind === 'changes' ? [...draft.changes.keys()] : [];
  const save = async (): Promise<void> => {
    const known = found ?? before;
    setState({ isBusy: true });
    try {
      const latest = known && (await readLatest(place, FOR_DISPLAY));
      const now = latest?.values;
      // A try whose answer was lost is nobody else's.
      const isMine = now && draft.kind === 'whole' && differing(objectIn(draft.json), now).length === 0;
      if (known && now && !isMine && differing(known, now).length > 0) return setState({ isBusy: false, found: now });
      if (draft.kind === 'whole') await overwriteSecret(place, draft.json, latest);
      if (draft.kind === 'changes') {
        const stored = latest ?? (await readLatest(place, FOR_DISPLAY));
        await overwriteSecret(place, withChanges(stored, draft.changes), stored);
      }
      say('Saved.');
      close();
      await forgetSecret(queries, place);
    } catch (error) {
      const kept = found ? { found } : {};
      setState({ isBusy: false, failure: `${notDone('Not saved.', error)} What you typed is still here.`, ...kept });
    }
  };
  const theirs = before && found ? differing(before, found) : [];
  return (
    <SaveFoot
      action={found ? 'Overwrite' : 'Save'}
      isReady={!isBusy && (draft.kind === 'whole' || names.length > 0)}
      save={save}
      leaving={found ? 'Discard my changes' : 'Cancel'}
      close={close}
    >
      {failure !== undefined ? (
        <span className="refused">{failure}</span>
      ) : found ? (
        <>
          <b>Not saved: someone else changed this secret.</b> They changed <code>{listed(theirs)}</code>: saving
          overwrites their changes.
        </>
      ) : draft.kind === 'wrong' ? (
        draft.reason
      ) : draft.kind === 'changes' && names.length === 0 ? (
        'Only the keys that you fill in are written.'
      ) : (
        <>
          Writes {draft.kind === 'whole' ? 'the whole secret' : <code>{listed(names)}</code>}: this mount keeps no
          earlier versions.
        </>
      )}
    </SaveFoot>
  );
}
