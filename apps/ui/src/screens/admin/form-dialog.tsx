import type { ReactElement, ReactNode } from 'react';
import { useQueryClient } from '@tanstack/react-query';
import { isGranted } from '../../api/capabilities.ts';
import { checkedWrite, confirmBlindWrite, readRequired } from '../../api/preconditions.ts';
import { useFormDraft } from '../../editor/use-form-draft.ts';
import { Question } from '../../parts/question.tsx';
import { FormField, trimmed } from './form-field.tsx';
import type { Field } from './form-field.tsx';
import type { Values } from './form-values.ts';
import './admin.css';

/** How a form finds out that somebody else has written its object. */
interface Stored<V> {
  /** The API path that `read` reads, and that the form writes. */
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
  /** Announced once `save` has succeeded, and the page shows the change. */
  readonly done?: (values: V) => string;
  readonly close: () => void;
  readonly children?: ReactNode;
}

/** A form that keeps its input after a rejected save, and does not overwrite a concurrent edit unasked. */
export function FormDialog<V extends Values>(props: FormDialogProps<V>): ReactElement {
  const { title, action, fields, initial, isEdit = false, stored, save, done, close, children } = props;
  const queries = useQueryClient();
  const labelOf = (name: string): string => `"${fields.find((field) => field.name === name)?.label ?? name}"`;
  const draft = useFormDraft<Values>(initial, { isNew: !isEdit, canRecreate: true, labelOf });
  const values = draft.values as V;
  const shownFields = fields.filter(({ isKey, isShown }) => !(isKey && isEdit) && (isShown?.(values) ?? true));
  const mayRead = async (path: string): Promise<boolean> => {
    if (!(await isGranted(queries, 'read', path))) return false;
    return !stored?.needsSudo || isGranted(queries, 'sudo', path);
  };
  const act = async (): Promise<unknown> => {
    const write = async (): Promise<unknown> => await save(trimmed(fields, values));
    if (!stored) return write();
    const path = stored.path(values);
    const check = async (): Promise<void> => draft.check(await stored.read(values));
    if (await mayRead(path)) return checkedWrite(check, write);
    if (isEdit) throw readRequired(path);
    const written = shownFields.filter(({ isKey }) => !isKey).map(({ label }) => label);
    await confirmBlindWrite(path, written);
    return write();
  };
  return (
    <Question
      title={title}
      action={action}
      act={act}
      done={done && (() => done(trimmed(fields, values)))}
      close={close}
    >
      {children}
      <div className="form admin-fields">
        {shownFields.map((field) => (
          <FormField
            key={field.name}
            field={field}
            value={values[field.name] ?? ''}
            change={draft.bind(field.name).set}
          />
        ))}
      </div>
    </Question>
  );
}
