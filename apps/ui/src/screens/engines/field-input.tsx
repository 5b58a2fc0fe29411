import type { ReactElement } from 'react';
import { CodeEditor } from '../../editor/code-editor.tsx';
import { isOnePerLine } from '../../engines/api-document.ts';
import type { FormField } from '../../engines/api-document.ts';
import { labelOf } from '../../engines/labels.ts';
import { referenceOf } from '../../engines/references.ts';
import { LinesInput } from '../../parts/lines-input.tsx';
import { NamePicker } from '../../parts/name-picker.tsx';

interface FieldInputProps {
  readonly field: FormField;
  /** Shown in place of the field's name in the API, which then follows its description. */
  readonly label?: string;
  readonly value: string;
  readonly type: (text: string) => void;
}

/** A field of a mount's API, with a picker if it names other objects. */
export function MountFieldInput({ mount, ...props }: FieldInputProps & { readonly mount: string }): ReactElement {
  const { field, value, type } = props;
  const reference = referenceOf(mount, field.name);
  if (!reference) return <FieldInput {...props} />;
  return (
    <div className="field">
      <FieldInput {...props} />
      <NamePicker
        reference={reference}
        text={value}
        type={type}
        separator={isOnePerLine(field.schema) ? '\n' : undefined}
      />
    </div>
  );
}

interface FieldInputsProps {
  readonly fields: readonly FormField[];
  /** The texts by field name. */
  readonly typed: ReadonlyMap<string, string>;
  readonly change: (typed: ReadonlyMap<string, string>) => void;
}

/** An input for each declared field. */
export const FieldInputs = ({ fields, typed, change }: FieldInputsProps): readonly ReactElement[] =>
  fields.map((field) => (
    <FieldInput
      key={field.name}
      field={field}
      label={labelOf(field.name)}
      value={typed.get(field.name) ?? ''}
      type={(text) => change(new Map([...typed, [field.name, text]]))}
    />
  ));

/** The input that fits a declared field. */
export function FieldInput({ field, label = field.name, value, type }: FieldInputProps): ReactElement {
  const { name, schema, isRequired } = field;
  const hint = (
    <small>
      {schema.description} {label !== name && <code>{name}</code>}
    </small>
  );
  const choices = schema.type === 'boolean' ? ['true', 'false'] : schema.enum;
  const usual =
    schema.default === undefined || schema.default === ''
      ? ''
      : `default: ${typeof schema.default === 'string' ? schema.default : JSON.stringify(schema.default)}`;
  const shared = {
    value,
    'data-field': name,
    required: isRequired,
    onChange: (event: { target: { value: string } }) => type(event.target.value),
  };
  const { sensitive = false, editType } = schema['x-vault-displayAttrs'] ?? {};
  const isLong = schema.type === 'array' || editType !== undefined;
  if (schema.type === 'object')
    return (
      <div className="field">
        {label}
        <CodeEditor label={label} language="json" text={value} change={type} />
        {hint}
      </div>
    );
  return (
    <label className="field">
      {label}
      {choices ? (
        <select {...shared}>
          <option value="">{usual || 'not set'}</option>
          {choices.map((choice) => (
            <option key={choice}>{choice}</option>
          ))}
        </select>
      ) : isLong ? (
        <textarea {...shared} rows={3} spellCheck={false} placeholder={isOnePerLine(schema) ? 'one per line' : usual} />
      ) : schema.type === 'integer' ? (
        <input {...shared} inputMode="numeric" autoComplete="off" placeholder={usual} />
      ) : (
        <LinesInput
          data-field={name}
          value={value}
          type={type}
          required={isRequired}
          isHidden={sensitive}
          placeholder={usual}
        />
      )}
      {hint}
    </label>
  );
}
