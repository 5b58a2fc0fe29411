import { useCallback, useEffect, useState } from 'react';
import type { ReactElement } from 'react';
import { Link } from '@tanstack/react-router';
import { ApiError, readFailure } from '../../api/api-error.ts';
import { keepsVersions } from '../../api/mounts.ts';
import { CopyAs } from '../../parts/copy-as.tsx';
import { Failure } from '../../parts/failure.tsx';
import { PageHead } from '../../parts/page-head.tsx';
import { say } from '../../parts/said.tsx';
import { isTyped } from '../../parts/typing.ts';
import { Wait } from '../../parts/wait.tsx';
import { copiesOfSecret } from '../../secrets/copy-as.ts';
import { dataPath, isGone, learnOutline } from '../../secrets/store.ts';
import type { Outline, Place } from '../../secrets/store.ts';
import { useAccessTab } from '../access/use-access-tab.tsx';
import { useDialog } from '../admin/actions.tsx';
import { ExposedMark } from '../incident/exposed-secrets.tsx';
import { Crumbs } from '../secrets/crumbs.tsx';
import { NewSecret } from '../secrets/new-secret.tsx';
import { SecretReaders } from '../usage/secret-usage.tsx';
import { DestroySecret } from './destroy-secret.tsx';
import { EditForm } from './edit-form.tsx';
import { EnvironmentTabs } from './environment-tabs.tsx';
import { ImportButton } from './import-button.tsx';
import { Keys } from './keys.tsx';
import { Notes } from './notes.tsx';
import { RunLine } from './run-line.tsx';
import { SecretActions } from './secret-actions.tsx';
import { SecretCopies } from './secret-copies.tsx';
import { useSecret } from './use-secret.ts';
import { Versions } from './versions.tsx';

/** A secret's name covers all its API paths, unless the server would take that name for one of them. */
const reviewPath = (place: Place): string =>
  /^(config|data|(un)?delete|destroy|(detailed-)?metadata|import|subkeys)(\/|$)/.test(place.path)
    ? dataPath(place)
    : place.mount.path + place.path;

/** A secret with its versions. No value is here before somebody asks for it. */
export function OneSecret({ place }: { readonly place: Place }): ReactElement {
  const secret = useSecret(place);
  const [isEditing, setEditing] = useState(false);
  const [panel, open] = useDialog();
  const { metadata, mayWrite } = secret;
  const newest = metadata?.versions[String(metadata.current_version)];
  const isDeleted = newest ? isGone(newest) : secret.deletedVersion !== undefined;
  const [learnt, setLearnt] = useState<Outline>();
  const outline = secret.outline ?? learnt;
  const version = metadata?.current_version ?? secret.deletedVersion ?? outline?.version;
  // A write names the newest version, or would overwrite others: it takes a right to learn that.
  const mayEdit = isDeleted
    ? secret.mayReplace
    : mayWrite && !secret.isMissing && (version !== undefined || secret.mayRead);
  // Of a store that keeps no versions, only who reads the secret learns that there is none.
  const [isNowhere, setNowhere] = useState(false);
  const learn = useCallback(async (): Promise<boolean> => {
    try {
      setLearnt(await learnOutline(place));
      return true;
    } catch (error) {
      if (keepsVersions(place.mount) || !(error instanceof ApiError) || error.status !== 404) throw error;
      setNowhere(true);
      return false;
    }
  }, [place]);
  const edit = useCallback((): void => {
    (outline === undefined && secret.mayRead && !isDeleted ? learn() : Promise.resolve(true)).then(
      setEditing,
      (error: unknown) => say(readFailure(error)),
    );
  }, [outline, secret.mayRead, isDeleted, learn]);
  useEditKey(mayEdit, edit);
  const isLive = !isDeleted && !isNowhere;
  const [tabs, showsAccess] = useAccessTab(place.mount.type === 'kv' && !isEditing && { path: reviewPath(place) });
  return (
    <>
      <Crumbs mount={place.mount.path} path={place.path} />
      <PageHead
        title={place.path.split('/').at(-1) ?? ''}
        action={
          !isEditing && (
            <div className="row">
              {!secret.isMissing && isLive && <SecretActions place={place} secret={secret} open={open} />}
              {mayEdit && secret.mayImport && isLive && (
                <ImportButton place={place} saved={() => setLearnt(undefined)} />
              )}
              {mayEdit && (
                <button type="button" className="button" onClick={edit}>
                  {isDeleted ? 'Write a new version' : 'Edit'}
                </button>
              )}
            </div>
          )
        }
      />
      {panel}
      <EnvironmentTabs place={place} />
      <ExposedMark path={place.mount.path + place.path} />
      {tabs}
      {secret.error !== undefined && <Failure error={secret.error} path={dataPath(place)} retry={secret.retry} />}
      {showsAccess ? null : secret.isPending ? (
        <Wait />
      ) : (secret.isMissing && !isEditing) || isNowhere ? (
        <Nowhere place={place} mayMake={secret.mayMake} looked={() => setNowhere(false)} />
      ) : (
        <div className="one">
          <div>
            {isEditing && version !== undefined ? (
              <EditForm
                place={place}
                secret={secret}
                names={outline?.names ?? []}
                version={version}
                isDeleted={isDeleted}
                close={() => {
                  setEditing(false);
                  setLearnt(undefined);
                }}
              />
            ) : (
              <Keys place={place} secret={secret} isGone={isDeleted} names={outline?.names} learn={learn} />
            )}
            {place.mount.type === 'kv' && secret.mayRead && !secret.readNeeds && !isDeleted && !isEditing && (
              <RunLine place={place} />
            )}
            <CopyAs forms={copiesOfSecret(place)} />
            {metadata && <Versions place={place} secret={secret} metadata={metadata} />}
          </div>
          <aside aria-label="About this secret">
            {metadata && <Notes metadata={metadata} change={secret.mayNote ? place : undefined} />}
            <SecretCopies place={place} secret={secret} version={isDeleted || version} />
            {!keepsVersions(place.mount) && (
              <p className="read">This mount is not versioned: each write replaces the previous value.</p>
            )}
            <p className="foot">
              <Link to="/why" search={{ path: dataPath(place), operation: 'read' }}>
                Explain access to this secret
              </Link>
            </p>
            <SecretReaders path={place.mount.path + place.path} />
            {(metadata ?? !keepsVersions(place.mount)) && secret.mayDestroyAll && (
              <DestroySecret place={place} metadata={metadata} />
            )}
          </aside>
        </div>
      )}
    </>
  );
}

/** The key `e` starts editing. */
function useEditKey(mayEdit: boolean, edit: () => void): void {
  useEffect(() => {
    const key = (event: KeyboardEvent): void => {
      if (event.key !== 'e' || event.ctrlKey || event.metaKey || event.altKey || isTyped(event) || !mayEdit) return;
      event.preventDefault();
      edit();
    };
    addEventListener('keydown', key);
    return () => removeEventListener('keydown', key);
  }, [mayEdit, edit]);
}

interface NowhereProps {
  readonly place: Place;
  readonly mayMake: boolean;
  /** Is told once there may be one. */
  readonly looked: () => void;
}

function Nowhere({ place, mayMake, looked }: NowhereProps): ReactElement {
  const [isAdding, setAdding] = useState(false);
  return (
    <>
      <p className="read">
        No secret exists at <code>{dataPath(place)}</code>.
      </p>
      {mayMake && (
        <button type="button" className="button" onClick={() => setAdding(true)}>
          Create a secret here
        </button>
      )}
      {isAdding && (
        <NewSecret
          store={place.mount}
          path={place.path}
          close={() => {
            setAdding(false);
            looked();
          }}
        />
      )}
    </>
  );
}
