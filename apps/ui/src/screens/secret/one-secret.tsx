import { useState } from 'react';
import type { ReactElement } from 'react';
import { Link } from '@tanstack/react-router';
import { keepsVersions } from '../../api/mounts.ts';
import { CopyAs } from '../../parts/copy-as.tsx';
import { Failure } from '../../parts/failure.tsx';
import { PageHead } from '../../parts/page-head.tsx';
import { Wait } from '../../parts/wait.tsx';
import { copiesOfSecret } from '../../secrets/copy-as.ts';
import { dataPath } from '../../secrets/store.ts';
import type { Place } from '../../secrets/store.ts';
import { useAccessTab } from '../access/use-access-tab.tsx';
import { useDialog } from '../admin/actions.tsx';
import { ExposedMark } from '../incident/exposed-secrets.tsx';
import { useRotationTab } from '../rotation/use-rotation-tab.tsx';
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
import { useEditing } from './use-editing.ts';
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
  const { head, learn, isNowhere, mayEdit, base, edit, close } = useEditing(place, secret);
  const [panel, open] = useDialog();
  const { metadata } = secret;
  const isEditing = base !== undefined;
  const isDeleted = head?.exists === false && head.version > 0;
  const isLive = !isDeleted && !isNowhere;
  const [rotationTab, signingSecret] = useRotationTab(place, head?.names);
  const subject = place.mount.type === 'kv' && !isEditing && { path: reviewPath(place) };
  const [tabs, showsTab] = useAccessTab(subject, !isEditing && rotationTab);
  return (
    <>
      <Crumbs mount={place.mount.path} path={place.path} />
      <PageHead
        title={place.path.split('/').at(-1) ?? ''}
        action={
          !isEditing && (
            <div className="row">
              {!secret.isMissing && isLive && <SecretActions place={place} secret={secret} open={open} />}
              <ImportButton place={place} secret={secret} head={head} isOffered={mayEdit && isLive} />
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
      {signingSecret}
      {tabs}
      {secret.error !== undefined && <Failure error={secret.error} path={dataPath(place)} retry={secret.retry} />}
      {showsTab ? null : secret.isPending && !isEditing ? (
        <Wait />
      ) : (secret.isMissing || isNowhere) && !isEditing ? (
        <Nowhere place={place} mayMake={secret.mayMake} />
      ) : (
        <div className="one">
          <div>
            {base ? (
              <EditForm place={place} secret={secret} base={base} close={close} />
            ) : (
              <Keys place={place} secret={secret} isGone={isDeleted} names={head?.names} learn={learn} />
            )}
            {place.mount.type === 'kv' && secret.mayRead && !secret.readNeeds && !isDeleted && !isEditing && (
              <RunLine place={place} />
            )}
            <CopyAs forms={copiesOfSecret(place)} />
            {metadata && <Versions place={place} secret={secret} metadata={metadata} />}
          </div>
          <aside aria-label="About this secret">
            {metadata && <Notes metadata={metadata} change={secret.mayNote ? place : undefined} />}
            <SecretCopies place={place} secret={secret} version={isDeleted || head?.version} />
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
              <DestroySecret place={place} secret={secret} head={head} />
            )}
          </aside>
        </div>
      )}
    </>
  );
}

interface NowhereProps {
  readonly place: Place;
  readonly mayMake: boolean;
}

function Nowhere({ place, mayMake }: NowhereProps): ReactElement {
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
      {isAdding && <NewSecret store={place.mount} path={place.path} close={() => setAdding(false)} />}
    </>
  );
}
