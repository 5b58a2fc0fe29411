/* What a person does to a rotation at once. */
import { useState } from 'react';
import type { ReactElement } from 'react';
import { ask, askData } from '../../api/ask.ts';
import { assertUnchanged } from '../../api/conflict.ts';
import { checkedWrite } from '../../api/preconditions.ts';
import { outdated } from '../../api/writes.ts';
import { ActionButton } from '../../parts/action-button.tsx';
import { UNCHANGED } from '../../parts/action.ts';
import { count, listed } from '../../words/time.ts';
import { ROTATION_PATHS } from './paths.ts';
import { readRotation } from './rotation-api.ts';
import type { FormerValue, Rotation } from './rotation-api.ts';
import { durationText, ownerName, replacementText, usersText } from './rotation-text.ts';
import './rotation.css';

const SHOWN_ID_LENGTH = 8;

interface ActionProps {
  /** The mount and name of the secret. */
  readonly path: string;
  /** Undefined if the page has not read it. */
  readonly rotation: Rotation | undefined;
}

/** The server also records a failed call of the endpoint, so a rejected request outdates the page too. */
const outdating = <T,>(path: string, request: Promise<T>): Promise<T> =>
  request.catch((error: unknown) => {
    outdated.set({ path: ROTATION_PATHS.rotations + path });
    throw error;
  });

const FormerValueList = ({ values }: { readonly values: readonly FormerValue[] }): ReactElement => (
  <ul className="rotation-values">
    {values.map((former, index) => (
      <li key={former.id ?? index}>
        {former.id === null ? 'No ID' : <code>{former.id}</code>}. {replacementText(former)}.{' '}
        <span className="warn">{usersText(former)}</span>
      </li>
    ))}
  </ul>
);

export function RotateNow({ path, rotation }: ActionProps): ReactElement {
  const keys = rotation ? listed(rotation.keys) : 'the rotated keys';
  const overlap = rotation ? durationText(rotation.overlap) : 'the overlap';
  return (
    <ActionButton
      verb="Rotate now"
      of={path}
      confirmVerb="Rotate"
      className="button"
      confirm={
        <p className="dependents">
          The endpoint creates and tests new values for {keys}, and Coffer writes them as a new version. The present
          values stay valid for {overlap}, and are then due to be revoked.
        </p>
      }
      act={() => outdating(path, askData('POST sys/secrets/rotate/{path}', { path }))}
      done={({ version }) => `Rotated ${path}. Version ${String(version)} has the new values.`}
      failed="Not rotated."
    />
  );
}

/** It stays while a value without an ID is left, since its question then shows the error that says so. */
export function RevokeFormerValues({ path, rotation }: ActionProps): ReactElement | null {
  if (rotation?.former_values.length === 0) return null;
  const revocable = rotation?.former_values.filter(({ id }) => id !== null);
  const hasValueWithoutId = rotation?.former_values.some(({ id }) => id === null) ?? false;
  return (
    <ActionButton
      verb="Revoke former values"
      of={`the former values of ${path}`}
      label={`Revoke former values of ${path}`}
      confirmVerb="Revoke"
      isReady={revocable?.length !== 0}
      className="button"
      takesAway
      confirm={
        <>
          <p>
            The endpoint revokes them at once. Applications that have not read the current version lose their access.
            This cannot be undone.
          </p>
          {revocable && <FormerValueList values={revocable} />}
          {hasValueWithoutId && <p className="warn">A value that has no ID stays valid: revoke it at its provider.</p>}
        </>
      }
      act={() => outdating(path, askData('POST sys/secrets/revoke-former/{path}', { path }))}
      done={({ revoked }) => `Revoked ${count(revoked.length, 'former value')} of ${path}.`}
      failed="Not all former values were revoked."
    />
  );
}

interface DismissProps extends Pick<ActionProps, 'path'> {
  /** Undefined: all that have no ID. */
  readonly id: string | undefined;
  readonly values: readonly FormerValue[] | undefined;
}

const DismissButton = ({ path, id, values }: DismissProps): ReactElement => (
  <ActionButton
    verb={id === undefined ? 'Dismiss' : `Dismiss ${id.slice(0, SHOWN_ID_LENGTH)}`}
    of={id === undefined ? `former values of ${path}` : `of ${path}`}
    confirmVerb="Dismiss"
    className="button"
    takesAway
    confirm={
      <>
        <p>
          Coffer forgets {id === undefined ? 'the former values that have no ID' : 'this former value'}. Unless you have
          revoked them at their provider, they stay valid there.
        </p>
        {values && <FormerValueList values={values} />}
      </>
    }
    act={() => askData('POST sys/secrets/dismiss-former/{path}', { path, ...(id !== undefined && { id }) })}
    done={({ dismissed }) => `Dismissed ${count(dismissed.length, 'former value')} of ${path}.`}
    failed={UNCHANGED}
  />
);

/** One button for the values without an ID, and one for each ID that Coffer is unable to revoke. */
export function Dismiss({ path, rotation }: ActionProps): ReactElement {
  const withoutId = rotation?.former_values.filter(({ id }) => id === null);
  const isStuck = (former: FormerValue): boolean =>
    former.last_error !== '' || (rotation?.unset === true && former.status === 'in-secret');
  const stuck = rotation?.former_values.filter(isStuck) ?? [];
  return (
    <>
      {withoutId?.length !== 0 && <DismissButton path={path} id={undefined} values={withoutId} />}
      {stuck.map(
        (former) =>
          former.id !== null && <DismissButton key={former.id} path={path} id={former.id} values={[former]} />,
      )}
    </>
  );
}

/** What a new owner answers for. Taking over would also resume a rotation that is unset. */
const termsOf = (rotation: Rotation): object => ({
  'the URL': rotation.url,
  'the CA certificates': rotation.ca_pem,
  'whether the rotation is set': rotation.status === 'unset',
});

export function TakeOver({ path, rotation }: ActionProps & { readonly rotation: Rotation }): ReactElement {
  // A refresh of the page must not replace the URL in an open question, which the user may already have checked.
  const [asked, setAsked] = useState(rotation);
  const check = async (): Promise<void> => {
    const stored = await readRotation(path);
    assertUnchanged(termsOf(asked), stored && termsOf(stored));
  };
  const takeOver = (): Promise<unknown> => ask('POST sys/secrets/rotations/{path}', { path, take_over: true });
  const noteOpening = ({ target }: { readonly target: EventTarget }): void => {
    if (target instanceof Element && !target.closest('dialog')) setAsked(rotation);
  };
  return (
    <div onClickCapture={noteOpening}>
      <ActionButton
        verb="Take over"
        of={`the rotation of ${path}`}
        className="button"
        confirm={
          <p className="dependents">
            You replace {ownerName(asked)} as the owner, which resumes a rotation that is paused for its owner. First
            check that <code>{asked.url}</code> is your endpoint. Afterwards, replace the signing secret if the former
            owner knew it.
          </p>
        }
        act={() => checkedWrite(check, takeOver)}
        done={`Took over the rotation of ${path}.`}
        failed={UNCHANGED}
      />
    </div>
  );
}

export const Unset = ({ path }: Pick<ActionProps, 'path'>): ReactElement => (
  <ActionButton
    verb="Unset"
    of={`the rotation of ${path}`}
    className="button"
    takesAway
    confirm="The secret is no longer rotated, and its current values stay valid. Former values are still revoked at their time."
    act={() => ask('DELETE sys/secrets/rotations/{path}', { path })}
    done={`Unset the rotation of ${path}.`}
    failed={UNCHANGED}
  />
);
