import { Suspense, lazy, useState } from 'react';
import type { ReactElement } from 'react';
import type { Mount } from '../../api/mounts.ts';
import { Icon } from '../../parts/icon.tsx';
import { MoveButton } from '../secret/move-button.tsx';

// The YAML parser is large, and loads with the dialog.
const ImportSecret = lazy(async () => ({ default: (await import('./import-secret.tsx')).ImportSecret }));

interface SecretsActionsProps {
  readonly store: Mount;
  readonly folder: string;
  readonly add: (path: string) => void;
}

/** Creates a secret in a folder, or moves the folder. */
export function SecretsActions({ store, folder, add }: SecretsActionsProps): ReactElement {
  const [isImporting, setImporting] = useState(false);
  return (
    <div className="row">
      {folder !== '' && <MoveButton from={store.path + folder} />}
      <button type="button" className="button" onClick={() => setImporting(true)}>
        Import a secret
      </button>
      <button type="button" className="button primary" onClick={() => add(folder)}>
        <Icon name="plus" />
        New secret
      </button>
      {isImporting && (
        <Suspense>
          <ImportSecret store={store} path={folder} close={() => setImporting(false)} />
        </Suspense>
      )}
    </div>
  );
}
