import type { ReactElement } from 'react';
import { callText } from '../../api/call.ts';
import { checkedWrite } from '../../api/preconditions.ts';
import { readEtag } from '../../api/read-etag.ts';
import { useFormDraft } from '../../editor/use-form-draft.ts';
import type { Bound } from '../../editor/use-form-draft.ts';
import { listed } from '../../words/time.ts';
import { Dialog } from './dialogs.tsx';
import { CheckField, SelectField, TextField } from './fields.tsx';
import { METHOD_FIELDS, bodyOf, unreadFields, valuesOf } from './method-fields.ts';
import type { MethodField } from './method-fields.ts';
import { METHODS, TYPE_NAMES, listMethods, methodName } from './mfa-api.ts';
import type { Method, MethodType } from './mfa-api.ts';

export const methodPath = ({ type, id }: Method): string => `${METHODS}${type}/${id}`;

/** Creates an MFA method, or edits `method`. */
export function MethodDialog({ type, method }: { readonly type: MethodType; readonly method?: Method }): ReactElement {
  const draft = useFormDraft(valuesOf(type, method));
  const name = String(draft.values.method_name);
  const save = async (): Promise<void> => {
    const body = bodyOf(type, draft.values, draft.edits);
    if (!method) {
      await callText('POST', METHODS + type, { body: { ...body, create_only: true } });
      return;
    }
    const check = async (): Promise<void> => {
      await readEtag(methodPath(method));
      const current = (await listMethods()).find((other) => other.id === method.id);
      draft.check(current && valuesOf(type, current));
    };
    await checkedWrite(check, () => callText('POST', methodPath(method), { body }));
  };
  const unread = method ? unreadFields(method) : [];
  return (
    <Dialog
      title={method ? `Edit ${methodName(method)}` : `New ${TYPE_NAMES[type]} method`}
      action={method ? 'Save' : 'Create'}
      done={`${method ? 'Saved' : 'Created'} ${name}`}
      act={save}
    >
      {unread.length > 0 && (
        <p>The server does not return {listed(unread.map(({ label }) => `“${label}”`))}. Set them again.</p>
      )}
      {method && type === 'totp' && <p>Existing TOTP secrets keep the settings that they were generated with.</p>}
      {METHOD_FIELDS[type].map((field) => (
        <Input
          key={field.name}
          field={field.name === 'method_name' && method?.name !== '' ? { ...field, required: true } : field}
          {...draft.bind(field.name)}
        />
      ))}
    </Dialog>
  );
}

function Input({ field, value, set }: Bound<string | boolean> & { readonly field: MethodField }): ReactElement {
  const { label, hint, options, initial, secret, required = false } = field;
  if (typeof value === 'boolean') return <CheckField label={label} value={value} set={set} />;
  if (options) return <SelectField label={label} options={options.map((one) => [one, one])} value={value} set={set} />;
  if (typeof initial === 'number')
    return <TextField label={label} type="number" min={0} required value={value} set={set} />;
  return (
    <TextField
      label={label}
      hint={hint}
      type={secret ? 'password' : 'text'}
      required={required}
      value={value}
      set={set}
    />
  );
}

export const DeleteMethod = ({ method }: { readonly method: Method }): ReactElement => (
  <Dialog
    title={`Delete ${methodName(method)}?`}
    action="Delete method"
    takesAway
    done={`Deleted ${methodName(method)}`}
    act={() => callText('DELETE', methodPath(method))}
  >
    <p>
      {method.type === 'totp' ? 'The TOTP secrets of all its users are deleted too.' : 'Its credentials are deleted.'}{' '}
      This cannot be undone.
    </p>
  </Dialog>
);
