import type { ReactElement } from 'react';
import { useNames } from '../../engines/use-names.ts';
import { NamePicker } from '../../parts/name-picker.tsx';
import { FieldInput } from './field-input.tsx';

/** Of a form that uses a role. */
export interface RoleFormProps {
  readonly mount: string;
  /** Without one, the form asks for it. */
  readonly role?: string;
}

interface RoleFieldProps {
  readonly mount: string;
  readonly value: string;
  readonly type: (text: string) => void;
}

/** Asks for a role: one that the token may list or that its policies name, or any where they have a wildcard. */
export function RoleField({ mount, value, type }: RoleFieldProps): ReactElement {
  const { names, mayHaveOthers, isPending } = useNames(`${mount}roles/`);
  if (mayHaveOthers && !isPending)
    return (
      <div className="field">
        <FieldInput field={{ name: 'Role', schema: {}, isRequired: true }} value={value} type={type} />
        <NamePicker reference={{ folder: `${mount}roles/`, noun: 'role' }} text={value} type={type} />
      </div>
    );
  return (
    <FieldInput
      field={{ name: 'Role', schema: isPending || names.length > 0 ? { enum: names } : {}, isRequired: true }}
      value={value}
      type={type}
    />
  );
}
