import { useState } from 'react';
import type { ReactElement } from 'react';
import { useQueryClient } from '@tanstack/react-query';
import { ApiError } from '../../api/api-error.ts';
import { isInDoubt, notDone } from '../../parts/not-done.ts';
import { say } from '../../parts/said.tsx';
import {
  changedNames,
  forgetSecret,
  patchSecret,
  readMetadata,
  replaceSecret,
  writeSecret,
} from '../../secrets/store.ts';
import type { Place } from '../../secrets/store.ts';
import { listed } from '../../words/time.ts';
import { conflictOf } from './draft.ts';
import type { Conflict, Draft } from './draft.ts';
import { SaveFoot } from './save-foot.tsx';
import type { Known } from './use-secret.ts';

interface SaveBarProps {
  readonly place: Place;
  readonly secret: Known;
  readonly draft: Draft;
  /** The newest one, when editing began. */
  readonly version: number;
  /** It was deleted: the next one is written whole. */
  readonly isDeleted: boolean;
  readonly close: () => void;
}

/** Says what would be written, writes it if nobody else did meanwhile, and offers a merge where somebody did. */
export function SaveBar({ place, secret, draft, version, isDeleted, close }: SaveBarProps): ReactElement {
  const queries = useQueryClient();
  const [state, setState] = useState<{ isBusy: boolean; failure?: string; conflict?: Conflict }>({ isBusy: false });
  const [wasInDoubt, setInDoubt] = useState(false);
  const write = (cas: number): Promise<number> => {
    // After a conflict, the user has chosen to replace the newer version.
    const writeWhole = (json: string, wasDeleted: boolean): Promise<number> =>
      secret.mayRead && cas === version ? replaceSecret(place, json, cas, wasDeleted) : writeSecret(place, json, cas);
    if (draft.kind === 'whole') return writeWhole(draft.json, false);
    const changes = draft.kind === 'changes' ? draft.changes : new Map<string, string>();
    if (isDeleted) return writeWhole(JSON.stringify(Object.fromEntries(changes)), true);
    return patchSecret(place, changes, cas, secret.mayPatch);
  };
  const save = async (cas: number): Promise<void> => {
    setState({ isBusy: true });
    try {
      const written = await write(cas);
      say(`Saved as version ${String(written)}.`);
      close();
      await forgetSecret(queries, place);
    } catch (error) {
      const conflict = await conflictAfter(error, cas);
      if (isInDoubt(error)) setInDoubt(true);
      setState({
        isBusy: false,
        ...(conflict ? { conflict } : { failure: `${notDone('Not saved.', error)} What you typed is still here.` }),
      });
    }
  };
  /** A refusal is a conflict where another version is the newest by now. */
  const conflictAfter = async (error: unknown, cas: number): Promise<Conflict | undefined> => {
    if (!(error instanceof ApiError) || error.status !== 400) return undefined;
    try {
      const { current_version: newest } = await readMetadata(place, AbortSignal.timeout(10_000));
      if (newest === cas) return undefined;
      // A version may be gone by now, or not for this session to read.
      const compared = secret.mayRead ? await changedNames(place, version, newest).catch(() => undefined) : undefined;
      return conflictOf(draft, newest, compared?.changed);
    } catch {
      return undefined;
    }
  };
  const { conflict } = state;
  const names = draft.kind === 'changes' ? [...draft.changes.keys()] : [];
  const isReady = draft.kind === 'whole' || names.length > 0;
  return (
    <SaveFoot
      action={
        conflict
          ? `Save ${conflict.both?.length === 0 ? 'both' : 'mine'} as version ${String(conflict.version + 1)}`
          : 'Save'
      }
      isReady={!state.isBusy && isReady}
      save={() => save(conflict?.version ?? version)}
      leaving={conflict ? 'Discard my changes' : 'Cancel'}
      close={close}
    >
      {conflict ? (
        <ConflictText conflict={conflict} isPerhapsOwn={wasInDoubt} />
      ) : state.failure !== undefined ? (
        <span className="refused">{state.failure}</span>
      ) : (
        <Intent draft={draft} names={names} version={version} />
      )}
    </SaveFoot>
  );
}

function Intent({
  draft,
  names,
  version,
}: {
  readonly draft: Draft;
  readonly names: readonly string[];
  readonly version: number;
}): ReactElement {
  if (draft.kind === 'wrong') return <>{draft.reason}</>;
  if (draft.kind === 'changes' && names.length === 0) return <>Only the keys that you fill in are written.</>;
  return (
    <>
      Writes {draft.kind === 'whole' ? 'the whole secret' : <code>{listed(names)}</code>} as version {version + 1}, if{' '}
      {version} is still the latest.
    </>
  );
}

interface ConflictTextProps {
  readonly conflict: Conflict;
  /** The answer to an earlier try was lost. */
  readonly isPerhapsOwn: boolean;
}

const ConflictText = ({ conflict: { version, theirs, both }, isPerhapsOwn }: ConflictTextProps): ReactElement => (
  <>
    <b>
      {isPerhapsOwn
        ? `Version ${String(version)} was written in the meantime, possibly by your first attempt.`
        : `Not saved: someone else wrote version ${String(version)} in the meantime.`}
    </b>{' '}
    {theirs !== undefined && theirs.length > 0 && (
      <>
        That changed <code>{listed(theirs)}</code>.{' '}
      </>
    )}
    {both === undefined ? (
      'The changed keys cannot be determined: saving may overwrite them.'
    ) : both.length > 0 ? (
      <>
        You changed <code>{listed(both)}</code> too: saving overwrites their changes.
      </>
    ) : (
      'The changes do not conflict.'
    )}
  </>
);
