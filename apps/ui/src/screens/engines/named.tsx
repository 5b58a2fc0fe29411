import { useState } from 'react';
import type { ReactElement } from 'react';
import { ActForm } from '../../parts/act-form.tsx';
import { FieldInput } from './field-input.tsx';

interface NamedProps {
  /** Asks for the name. */
  readonly label: string;
  readonly action?: string;
  readonly open: (name: string) => unknown;
}

/** For policies that grant the use of a thing, and not the list. */
export function Named({ label, action = 'Open', open }: NamedProps): ReactElement {
  const [name, setName] = useState('');
  const act = async (): Promise<void> => {
    await open(name.trim());
    setName('');
  };
  return (
    <ActForm action={action} isReady={name.trim() !== ''} act={act}>
      <FieldInput field={{ name: label, schema: {}, isRequired: true }} value={name} type={setName} />
    </ActForm>
  );
}
