import { Suspense, lazy, useState } from 'react';
import type { ReactElement } from 'react';
import { readFailure } from '../../api/api-error.ts';
import { say } from '../../parts/said.tsx';
import type { Snapshot } from '../../secrets/secret-draft.ts';
import type { Place } from '../../secrets/store.ts';
import { readSnapshot } from './secret-store.ts';
import type { Known } from './use-secret.ts';

// The YAML parser is large, and loads with the dialog.
const ImportKeys = lazy(async () => ({ default: (await import('./import-keys.tsx')).ImportKeys }));

interface ImportButtonProps {
  readonly place: Place;
  readonly secret: Known;
  /** What the page knows of the latest state. A user who may not read the secret starts from it. */
  readonly head: Snapshot | undefined;
  /** An open dialog stays without the button, so that its text outlives a deletion of the secret. */
  readonly isOffered: boolean;
}

/** Opens the import dialog. It first reads the secret for the preview, if the user may. */
export function ImportButton({ place, secret, head, isOffered }: ImportButtonProps): ReactElement {
  const [base, setBase] = useState<Snapshot>();
  const open = (): void => {
    if (secret.mayRead) readSnapshot(place).then(setBase, (error: unknown) => say(readFailure(error)));
    else setBase(head);
  };
  return (
    <>
      {isOffered && (
        <button type="button" className="button" onClick={open}>
          Import keys
        </button>
      )}
      {base && (
        <Suspense>
          <ImportKeys place={place} secret={secret} base={base} close={() => setBase(undefined)} />
        </Suspense>
      )}
    </>
  );
}
