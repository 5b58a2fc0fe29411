import { useId } from 'react';
import type { ChangeEvent, ReactElement } from 'react';
import type { Values } from './form-values.ts';

/** A boolean value is a checkbox, and a string a text input unless it has `choices` or `isMultiline`. */
export interface Field<V extends Values> {
  readonly name: keyof V & string;
  readonly label: string;
  readonly hint?: string;
  /** Labels by value. */
  readonly choices?: Readonly<Record<string, string>>;
  readonly isMultiline?: boolean;
  readonly isRequired?: boolean;
  readonly isSecret?: boolean;
  /** It names the object, and cannot be edited later. */
  readonly isKey?: boolean;
  readonly isShown?: (values: V) => boolean;
}

/** Removes the spaces around each text of one line. A secret stays as it was typed. */
export function trimmed<V extends Values>(fields: readonly Field<V>[], values: V): V {
  const texts = fields.flatMap(({ name, isSecret, isMultiline }) => {
    const value = values[name];
    return typeof value === 'string' && !isSecret && !isMultiline ? [[name, value.trim()] as const] : [];
  });
  return { ...values, ...Object.fromEntries(texts) };
}

interface FormFieldProps<V extends Values> {
  readonly field: Field<V>;
  readonly value: string | boolean;
  readonly change: (value: string | boolean) => void;
}

export function FormField<V extends Values>({ field, value, change }: FormFieldProps<V>): ReactElement {
  const id = useId();
  const { label, hint, choices, isMultiline, isRequired, isSecret } = field;
  const described = { id, 'data-field': field.name, 'aria-describedby': hint && `${id}-hint` };
  const note = hint && <small id={`${id}-hint`}>{hint}</small>;
  if (typeof value === 'boolean')
    return (
      <div>
        <label className="check">
          <input {...described} type="checkbox" checked={value} onChange={(event) => change(event.target.checked)} />
          {label}
        </label>
        {note}
      </div>
    );
  const onChange = (event: ChangeEvent<HTMLInputElement | HTMLSelectElement | HTMLTextAreaElement>): void =>
    change(event.target.value);
  const shared = { ...described, value, onChange, required: isRequired, autoComplete: 'off', spellCheck: false };
  return (
    <div className="field">
      <label htmlFor={id}>{label}</label>
      {choices ? (
        <select {...shared}>
          {Object.entries(choices).map(([choice, text]) => (
            <option key={choice} value={choice}>
              {text}
            </option>
          ))}
        </select>
      ) : isMultiline ? (
        <textarea {...shared} className={isSecret ? 'short dots' : 'short'} />
      ) : (
        <input {...shared} type={isSecret ? 'password' : 'text'} />
      )}
      {note}
    </div>
  );
}
