import { Suspense, lazy, useState } from 'react';
import type { ReactElement } from 'react';
import { readFailure } from '../../api/api-error.ts';
import { say } from '../../parts/said.tsx';
import { FOR_DISPLAY, readLatest } from '../../secrets/store.ts';
import type { Place, Values } from '../../secrets/store.ts';

// The YAML parser is large, and loads with the dialog.
const ImportKeys = lazy(async () => ({ default: (await import('./import-keys.tsx')).ImportKeys }));

/** Reads the secret, for the preview, and opens the import dialog. */
export function ImportButton({ place, saved }: { readonly place: Place; readonly saved: () => void }): ReactElement {
  const [original, setOriginal] = useState<Values>();
  const open = (): void =>
    void readLatest(place, FOR_DISPLAY).then(
      ({ values }) => setOriginal(values),
      (error: unknown) => say(readFailure(error)),
    );
  return (
    <>
      <button type="button" className="button" onClick={open}>
        Import keys
      </button>
      {original && (
        <Suspense>
          <ImportKeys place={place} original={original} saved={saved} close={() => setOriginal(undefined)} />
        </Suspense>
      )}
    </>
  );
}
