import { useState } from 'react';
import type { ReactElement } from 'react';
import { bodyOf, resourcesOf } from '../../engines/api-document.ts';
import { askDeclared } from '../../engines/ask-declared.ts';
import { useApiDocument } from '../../engines/use-api-document.ts';
import { useNames } from '../../engines/use-names.ts';
import { ActForm } from '../../parts/act-form.tsx';
import { Wait } from '../../parts/wait.tsx';
import { segmentOf } from '../admin/form-values.ts';
import { FieldInput, FieldInputs } from './field-input.tsx';

type Data = Readonly<Record<string, unknown>>;

interface MakeFormProps {
  readonly mount: string;
  /** Where such a thing is written: `keys/{name}`. */
  readonly template: string;
  /** What it is called. */
  readonly kind: string;
  /** The fields that people set first, of those that the server declares. */
  readonly ask: readonly string[];
  /** What is sent besides. */
  readonly also?: Data;
  readonly done: (name: string, answer: Data | undefined) => void;
}

/** Asks for a name and the first settings of a new thing. */
export function MakeForm({ mount, template, kind, ask, also, done }: MakeFormProps): ReactElement {
  const { data: document } = useApiDocument(mount);
  const [name, setName] = useState('');
  const [typed, setTyped] = useState<ReadonlyMap<string, string>>(new Map());
  const { names } = useNames(mount + template.replace(/\{\w+\}$/, ''));
  // The server would write over it.
  const isTaken = names.includes(name.trim());
  if (!document) return <Wait />;
  const declared = resourcesOf(document, mount).find((resource) => resource.template === template)?.fields ?? [];
  const fields = ask.flatMap((wanted) => declared.filter((field) => field.name === wanted));
  const make = async (): Promise<void> => {
    const path = mount + template.replace(/\{\w+\}/, () => segmentOf('Name', name));
    const told = await askDeclared<{ data?: Data | null }>('POST', path, { ...bodyOf(fields, typed), ...also });
    done(name.trim(), told?.data ?? undefined);
  };
  return (
    <>
      <h2>New {kind}</h2>
      <ActForm
        action={`Create ${kind}`}
        isReady={name.trim() !== '' && !isTaken}
        act={make}
        done={`Created the ${kind} ${name.trim()}.`}
      >
        <FieldInput field={{ name: 'Name', schema: {}, isRequired: true }} value={name} type={setName} />
        {isTaken && <p className="refused">A {kind} with this name already exists.</p>}
        <FieldInputs fields={fields} typed={typed} change={setTyped} />
      </ActForm>
    </>
  );
}
