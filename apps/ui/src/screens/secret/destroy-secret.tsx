import { useState } from 'react';
import type { ReactElement } from 'react';
import { useNavigate } from '@tanstack/react-router';
import { Dependents } from '../../parts/dependents.tsx';
import { Question } from '../../parts/question.tsx';
import type { Snapshot } from '../../secrets/secret-draft.ts';
import { destroyPlainSecret, destroyVersionedSecret, metadataPath } from '../../secrets/store.ts';
import type { Place } from '../../secrets/store.ts';
import { count } from '../../words/time.ts';
import type { Known } from './use-secret.ts';

interface DestroySecretProps {
  readonly place: Place;
  /** It has no metadata if the store keeps no versions. */
  readonly secret: Known;
  readonly head: Snapshot | undefined;
}

/** Takes a secret away for good. */
export function DestroySecret(props: DestroySecretProps): ReactElement {
  // The question is about the secret as it was shown, whatever a refresh finds behind the dialog.
  const [asked, setAsked] = useState<DestroySecretProps>();
  return (
    <>
      <p>
        <button type="button" className="link danger" onClick={() => setAsked(props)}>
          Destroy the secret
        </button>
      </p>
      {asked && <DestroyQuestion {...asked} close={() => setAsked(undefined)} />}
    </>
  );
}

function DestroyQuestion({
  place,
  secret,
  head,
  close,
}: DestroySecretProps & { readonly close: () => void }): ReactElement {
  const navigate = useNavigate();
  const { metadata, outline } = secret;
  const path = place.mount.path + place.path;
  const act = async (): Promise<void> => {
    await (metadata
      ? destroyVersionedSecret(place, metadata)
      : destroyPlainSecret(place, outline ? { etag: outline.valuesEtag } : head));
    await (place.mount.type === 'kv'
      ? navigate({ to: '/secrets' })
      : navigate({ to: '/tools', search: { tool: 'cubbyhole' } }));
  };
  return (
    <Question title={`Destroy ${path}?`} action="Destroy" takesAway act={act} done={`Destroyed ${path}.`} close={close}>
      <p>
        {metadata
          ? `Its ${count(Object.keys(metadata.versions).length, 'version')} and its metadata are removed permanently. This cannot be undone.`
          : 'Its values are removed permanently. This cannot be undone.'}
      </p>
      {place.mount.type === 'kv' && <Dependents path={metadata ? metadataPath(place) : path} />}
    </Question>
  );
}
