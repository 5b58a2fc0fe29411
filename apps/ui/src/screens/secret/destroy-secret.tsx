import { useState } from 'react';
import type { ReactElement } from 'react';
import { useNavigate } from '@tanstack/react-router';
import { Dependents } from '../../parts/dependents.tsx';
import { Question } from '../../parts/question.tsx';
import { destroySecret, metadataPath } from '../../secrets/store.ts';
import type { Metadata, Place } from '../../secrets/store.ts';
import { count } from '../../words/time.ts';

interface DestroySecretProps {
  readonly place: Place;
  /** Undefined: the store keeps no versions. */
  readonly metadata: Metadata | undefined;
}

/** Takes a secret away for good. */
export function DestroySecret({ place, metadata }: DestroySecretProps): ReactElement {
  const navigate = useNavigate();
  const [isAsked, setAsked] = useState(false);
  const path = place.mount.path + place.path;
  const act = async (): Promise<void> => {
    await destroySecret(place);
    await (place.mount.type === 'kv'
      ? navigate({ to: '/secrets' })
      : navigate({ to: '/tools', search: { tool: 'cubbyhole' } }));
  };
  return (
    <>
      <p>
        <button type="button" className="link danger" onClick={() => setAsked(true)}>
          Destroy the secret
        </button>
      </p>
      {isAsked && (
        <Question
          title={`Destroy ${path}?`}
          action="Destroy"
          takesAway
          act={act}
          done={`Destroyed ${path}.`}
          close={() => setAsked(false)}
        >
          <p>
            {metadata
              ? `Its ${count(Object.keys(metadata.versions).length, 'version')} and its metadata are removed permanently. This cannot be undone.`
              : 'Its values are removed permanently. This cannot be undone.'}
          </p>
          {place.mount.type === 'kv' && <Dependents path={metadata ? metadataPath(place) : path} />}
        </Question>
      )}
    </>
  );
}
