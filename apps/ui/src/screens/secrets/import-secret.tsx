import type { ReactElement } from 'react';
import { Question } from '../../parts/question.tsx';
import { useImportFields } from '../secret/import-fields.tsx';
import { useNewSecret } from './use-new-secret.tsx';
import type { NewSecretProps } from './use-new-secret.tsx';

/** Creates a secret from pasted text or a file. */
export function ImportSecret({ store, path, close }: NewSecretProps): ReactElement {
  const { pathField, hasPath, create } = useNewSecret(store, path);
  const { values, fields } = useImportFields({});
  return (
    <Question
      title="Import a secret"
      action="Create"
      isReady={hasPath && values !== undefined}
      act={() => create(values ?? {})}
      close={close}
    >
      <div className="import-keys">
        {pathField}
        {fields}
      </div>
    </Question>
  );
}
