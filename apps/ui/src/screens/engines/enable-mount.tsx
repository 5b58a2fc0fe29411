import { useState } from 'react';
import type { ReactElement } from 'react';
import { enableMount, firstSettings } from '../../engines/mounting.ts';
import type { MountKind } from '../../engines/mounting.ts';
import { useApiDocument } from '../../engines/use-api-document.ts';
import { Question } from '../../parts/question.tsx';
import { pathOf, trimPath } from '../admin/form-values.ts';
import { canSignInWith } from '../gate/offered.ts';
import { FieldInput, FieldInputs } from './field-input.tsx';
import { ListingOption } from './listing-option.tsx';
import './engines.css';

interface EnableMountProps {
  readonly kind: MountKind;
  /** Undefined: the session may not read the catalog, and the type is typed. */
  readonly types: readonly string[] | undefined;
  readonly initial?: { readonly type: string; readonly path: string };
  readonly close: () => void;
}

/** Asks for the type, the path and the first settings of a new engine or login. */
export function EnableMount({ kind, types, initial, close }: EnableMountProps): ReactElement {
  const { data: document } = useApiDocument('sys/');
  const [type, setType] = useState(initial?.type ?? '');
  const [typedPath, setTypedPath] = useState(initial?.path);
  const [listing, setListing] = useState<boolean>();
  const canList = kind === 'auth' && canSignInWith(type);
  // Mostly machines log in with JWTs and certificates.
  const isListed = canList && (listing ?? !['jwt', 'cert'].includes(type));
  const [typed, setTyped] = useState<ReadonlyMap<string, string>>(new Map());
  const path = trimPath(typedPath ?? type);
  const fields = document && type !== '' ? firstSettings(document, kind, type) : [];
  const enable = (): Promise<void> => enableMount({ kind, type, path: pathOf('Path', path), fields, typed, isListed });
  return (
    <Question
      title={kind === 'auth' ? 'Enable an auth method' : 'Enable a secrets engine'}
      action="Enable"
      isReady={type !== '' && path !== ''}
      act={enable}
      done={`Enabled ${type} at ${path}/.`}
      close={close}
    >
      <div className="form">
        <FieldInput
          field={{ name: 'Type', schema: types ? { enum: types } : {}, isRequired: true }}
          value={type}
          type={setType}
        />
        <FieldInput
          field={{
            name: 'Path',
            schema: { description: 'The mount path: the prefix of its API paths.' },
            isRequired: true,
          }}
          value={typedPath ?? type}
          type={setTypedPath}
        />
        {canList && <ListingOption isListed={isListed} set={setListing} />}
        <FieldInputs fields={fields} typed={typed} change={setTyped} />
      </div>
    </Question>
  );
}
