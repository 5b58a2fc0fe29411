import type { ReactElement } from 'react';
import { Link } from '@tanstack/react-router';
import { useQuery } from '@tanstack/react-query';
import { useCapabilities } from '../../api/capabilities.ts';
import { keepsVersions } from '../../api/mounts.ts';
import { Question } from '../../parts/question.tsx';
import { absent } from '../../secrets/secret-draft.ts';
import { metadataPath, metadataQuery } from '../../secrets/store.ts';
import type { Place } from '../../secrets/store.ts';
import { useImportFields } from '../secret/import-fields.tsx';
import { useNewSecret } from './use-new-secret.tsx';
import type { NewSecretProps } from './use-new-secret.tsx';

/** False also where the token cannot tell without reading values: the write then fails, and replaces nothing. */
function useExists(place: Place): boolean {
  const path = metadataPath(place);
  const { may } = useCapabilities(place.path !== '' && keepsVersions(place.mount) ? [path] : []);
  return useQuery({ ...metadataQuery(place), enabled: may(path, 'read'), retry: false }).isSuccess;
}

/** Creates a secret from pasted text or a file. */
export function ImportSecret({ store, path, close }: NewSecretProps): ReactElement {
  const { pathField, hasPath, settledPath, create, done } = useNewSecret(store, path);
  const exists = useExists({ mount: store, path: settledPath });
  const { values, fields } = useImportFields(absent(0), !exists);
  return (
    <Question
      title="Import a secret"
      action="Create"
      isReady={hasPath && !exists && values !== undefined}
      act={() => create(values ?? {})}
      done={done}
      close={close}
    >
      <div className="import-keys">
        {pathField}
        {exists && (
          <p className="refused" role="alert">
            A secret already exists at this path. Choose another path, or{' '}
            <Link to="/secret/$" params={{ _splat: store.path + settledPath }}>
              open it
            </Link>{' '}
            and import the keys there.
          </p>
        )}
        {fields}
      </div>
    </Question>
  );
}
