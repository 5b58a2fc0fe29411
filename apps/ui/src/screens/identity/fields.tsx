import { useId } from 'react';
import type { ComponentProps, ReactElement } from 'react';
import { ApiError } from '../../api/api-error.ts';
import { fieldError } from '../../parts/field-error.ts';
import type { Bound } from '../../editor/use-form-draft.ts';
import type { Metadata } from './identity-api.ts';

interface TextProps extends Bound<string>, Pick<ComponentProps<'input'>, 'type' | 'required' | 'readOnly' | 'min'> {
  readonly label: string;
  readonly hint?: string | undefined;
}

export function TextField({ label, hint, value, set, ...rest }: TextProps): ReactElement {
  const id = useId();
  return (
    <div className="field">
      <label htmlFor={id}>{label}</label>
      <input
        {...rest}
        id={id}
        aria-describedby={hint && `${id}-hint`}
        autoComplete={rest.type === 'password' ? 'new-password' : 'off'}
        spellCheck={false}
        value={value}
        onChange={(event) => set(event.target.value)}
      />
      {hint && <small id={`${id}-hint`}>{hint}</small>}
    </div>
  );
}

/** A value and its label. */
export type Option = readonly [string, string];

interface ChoiceProps<T> extends Bound<T> {
  readonly label: string;
  readonly options: readonly Option[];
}

export const SelectField = ({ label, options, value, set }: ChoiceProps<string>): ReactElement => (
  <label className="field">
    {label}
    <select required value={value} onChange={(event) => set(event.target.value)}>
      {value === '' && <option value="">Choose…</option>}
      {options.map(([option, text]) => (
        <option key={option} value={option}>
          {text}
        </option>
      ))}
    </select>
  </label>
);

export const CheckField = ({ label, value, set }: Bound<boolean> & { readonly label: string }): ReactElement => (
  <label className="check">
    <input type="checkbox" checked={value} onChange={(event) => set(event.target.checked)} />
    {label}
  </label>
);

export const toggled = (values: readonly string[], value: string, isOn: boolean): readonly string[] =>
  isOn ? [...values, value] : values.filter((other) => other !== value);

/** A value that is not among the options is shown too, so that it is not saved unseen. */
export function CheckList({ label, options, value, set }: ChoiceProps<readonly string[]>): ReactElement {
  const unknown = value.filter((one) => !options.some(([option]) => option === one)).map((one): Option => [one, one]);
  return (
    <fieldset>
      <legend>{label}</legend>
      {[...options, ...unknown].map(([option, text]) => (
        <CheckField
          key={option}
          label={text}
          value={value.includes(option)}
          set={(on) => set(toggled(value, option, on))}
        />
      ))}
      {options.length + unknown.length === 0 && <p className="hint">None that you have access to.</p>}
    </fieldset>
  );
}

/** Trims a typed name: a space at its end cannot be seen, and no login would match it. @throws ApiError if empty */
export function nameOf(label: string, typed: string): string {
  if (typed.trim() === '') throw fieldError(label, 'enter a name');
  return typed.trim();
}

export type Pairs = readonly (readonly [string, string])[];

export const pairsOf = (metadata: Metadata | null | undefined): Pairs =>
  Object.entries(metadata ?? {}).sort(([a], [b]) => (a < b ? -1 : 1));

/** Trims the keys, and leaves out empty rows. @throws ApiError for a key that appears twice */
export function metadataOf(pairs: Pairs): Metadata {
  const trimmed = pairs.map(([key, value]) => [key.trim(), value] as const);
  const filled = trimmed.filter(([key, value]) => key !== '' || value !== '');
  const twice = filled.find(([key], at) => filled.findIndex(([other]) => other === key) < at);
  if (twice) throw new ApiError(400, `metadata: the key "${twice[0]}" appears twice`);
  return Object.fromEntries(filled);
}

export const PairsField = ({ label, value: pairs, set }: Bound<Pairs> & { readonly label: string }): ReactElement => (
  <fieldset>
    <legend>{label}</legend>
    {pairs.map(([key, value], at) => (
      <div key={at} className="field pair">
        <input
          aria-label={`Key ${String(at + 1)}`}
          placeholder="Key"
          autoFocus={key === ''}
          value={key}
          onChange={(event) => set(pairs.with(at, [event.target.value, value]))}
        />
        <input
          aria-label={`Value ${String(at + 1)}`}
          placeholder="Value"
          value={value}
          onChange={(event) => set(pairs.with(at, [key, event.target.value]))}
        />
        <button
          type="button"
          className="link"
          aria-label={`Remove key ${String(at + 1)}`}
          onClick={() => set(pairs.toSpliced(at, 1))}
        >
          Remove
        </button>
      </div>
    ))}
    <button type="button" className="button small" onClick={() => set([...pairs, ['', '']])}>
      Add a key
    </button>
  </fieldset>
);
