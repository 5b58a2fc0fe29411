import { useState } from 'react';
import type { ReactElement, ReactNode } from 'react';
import { useQueryClient } from '@tanstack/react-query';
import { ApiError } from '../../api/api-error.ts';
import { isGranted } from '../../api/capabilities.ts';
import { assertUnchanged } from '../../api/conflict.ts';
import { checkedWrite } from '../../api/preconditions.ts';
import { Question } from '../../parts/question.tsx';
import { FormField, trimmed } from './form-field.tsx';
import type { Field } from './form-field.tsx';
import { rebased } from './form-values.ts';
import type { Values } from './form-values.ts';
import './admin.css';

/** How a form finds out that somebody else has written its object. */
interface Stored<V> {
  /** The API path that `read` reads. A token that may not read it saves without the check. */
  readonly path: (values: V) => string;
  /** The stored object as form values; undefined if there is none. */
  readonly read: (values: V) => Promise<V | undefined>;
  readonly needsSudo?: boolean;
}

interface FormDialogProps<V extends Values> {
  readonly title: string;
  readonly action: string;
  readonly fields: readonly Field<V>[];
  readonly initial: V;
  /** Whether `initial` is a stored object, and not the defaults of a new one. */
  readonly isEdit?: boolean;
  readonly stored?: Stored<V>;
  readonly save: (values: V) => unknown;
  readonly close: () => void;
  readonly children?: ReactNode;
}

/** A form that keeps its input after a rejected save, and does not overwrite a concurrent edit unasked. */
export function FormDialog<V extends Values>(props: FormDialogProps<V>): ReactElement {
  const { title, action, fields, initial, isEdit = false, stored, save, close, children } = props;
  const queries = useQueryClient();
  const [values, setValues] = useState(initial);
  const [original, setOriginal] = useState(isEdit ? initial : undefined);
  const byLabel = (some?: V): object | undefined =>
    some && Object.fromEntries(fields.map(({ name, label }) => [`"${label}"`, some[name]]));
  const checkConflict = async ({ path, read, needsSudo }: Stored<V>): Promise<void> => {
    if (!(await isGranted(queries, 'read', path(values)))) return;
    if (needsSudo && !(await isGranted(queries, 'sudo', path(values)))) return;
    const current = await read(values);
    try {
      assertUnchanged(byLabel(original), byLabel(current));
    } catch (error) {
      if (!isEdit || !(error instanceof ApiError)) throw error;
      setOriginal(current);
      if (original && current) setValues((typed) => rebased(typed, original, current));
      const next = current
        ? 'Fields that you did not edit now show the stored values. Save again to apply your edits'
        : 'Save again to recreate it';
      throw new ApiError(error.status, `${error.message}. ${next}`, error.details);
    }
  };
  const act = async (): Promise<void> => {
    await checkedWrite(
      async () => stored && checkConflict(stored),
      async () => await save(trimmed(fields, values)),
    );
  };
  return (
    <Question title={title} action={action} act={act} close={close}>
      {children}
      <div className="form admin-fields">
        {fields
          .filter(({ isKey, isShown }) => !(isKey && isEdit) && (isShown?.(values) ?? true))
          .map((field) => (
            <FormField
              key={field.name}
              field={field}
              value={values[field.name] ?? ''}
              change={(value) => setValues({ ...values, [field.name]: value })}
            />
          ))}
      </div>
    </Question>
  );
}
