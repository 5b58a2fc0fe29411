import type { ReactElement } from 'react';
import { ApiError } from '../../api/api-error.ts';
import { ask } from '../../api/ask.ts';
import { assertUnchanged } from '../../api/conflict.ts';
import { checkedWrite } from '../../api/preconditions.ts';
import { readEtag } from '../../api/read-etag.ts';
import { useFormDraft } from '../../editor/use-form-draft.ts';
import { useAuthMounts } from './auth-mounts.ts';
import { Dialog } from './dialogs.tsx';
import { CheckList, TextField } from './fields.tsx';
import { ENFORCEMENTS, listEnforcements, methodName, useMethods } from './mfa-api.ts';
import type { Enforcement } from './mfa-api.ts';
import { Picker } from './picker.tsx';

/** The name is a segment of the request's path. */
const NAME = /^\w([\w.-]*\w)?$/;

const valuesOf = (enforcement?: Enforcement): Enforcement => ({
  name: enforcement?.name ?? '',
  mfa_method_ids: enforcement?.mfa_method_ids ?? [],
  auth_method_accessors: enforcement?.auth_method_accessors ?? [],
  auth_method_types: enforcement?.auth_method_types ?? [],
  identity_group_ids: enforcement?.identity_group_ids ?? [],
  identity_entity_ids: enforcement?.identity_entity_ids ?? [],
});

/** Creates a login enforcement, or edits `enforcement`. */
export function EnforcementDialog({ enforcement }: { readonly enforcement?: Enforcement }): ReactElement {
  const draft = useFormDraft(valuesOf(enforcement));
  const { name, mfa_method_ids: methodIds, ...targets } = draft.values;
  const methods = useMethods().query.data ?? [];
  const mounts = (useAuthMounts() ?? []).filter(({ type }) => type !== 'token' && type !== 'ns_token');
  const chosen = methods.filter(({ id }) => methodIds.includes(id));
  const selfEnrolls = chosen.some((method) => method.enable_self_enrollment === true);
  const save = async (): Promise<void> => {
    if (!enforcement && !NAME.test(name))
      throw new ApiError(400, 'Name: use letters, digits and underscores, with hyphens or dots between them');
    if (methodIds.length === 0) throw new ApiError(400, 'Choose at least one MFA method');
    if (Object.values(targets).every((ids) => ids.length === 0))
      throw new ApiError(400, 'Choose at least one auth method, type, group or entity');
    const check = async (): Promise<void> => {
      await readEtag(ENFORCEMENTS + name);
      const current = (await listEnforcements()).find((other) => other.name === name);
      if (enforcement) draft.check(current && valuesOf(current));
      else assertUnchanged(undefined, current);
    };
    await checkedWrite(check, () => ask('POST identity/mfa/login-enforcement/{name}', draft.values));
  };
  return (
    <Dialog
      title={enforcement ? `Edit ${name}` : 'New login enforcement'}
      action={enforcement ? 'Save' : 'Create'}
      done={`${enforcement ? 'Saved' : 'Created'} ${name}`}
      act={save}
    >
      {!enforcement && <TextField label="Name" required {...draft.bind('name')} />}
      <CheckList
        label="MFA methods: any one of them is enough"
        options={methods.map((method) => [method.id, methodName(method)])}
        {...draft.bind('mfa_method_ids')}
      />
      {chosen.length > 0 && !selfEnrolls && chosen.every(({ type }) => type === 'totp') && (
        <p className="warn">Matching users without a TOTP secret cannot log in. Enroll them first.</p>
      )}
      {selfEnrolls && chosen.some(({ type }) => type !== 'totp') && (
        <p>Users without a TOTP secret must use another method. They can set up TOTP after signing in.</p>
      )}
      <p>It applies to a login that matches any of the following.</p>
      <CheckList
        label="Auth methods"
        options={mounts.map(({ accessor, path }) => [accessor, path])}
        {...draft.bind('auth_method_accessors')}
      />
      <CheckList
        label="All auth methods of a type"
        options={[...new Set(mounts.map(({ type }) => type))].map((type) => [type, type])}
        {...draft.bind('auth_method_types')}
      />
      <Picker kind="group" label="Groups" {...draft.bind('identity_group_ids')} />
      <Picker kind="entity" label="Entities" {...draft.bind('identity_entity_ids')} />
    </Dialog>
  );
}

export const DeleteEnforcement = ({ name }: { readonly name: string }): ReactElement => (
  <Dialog
    title={`Delete ${name}?`}
    action="Delete enforcement"
    takesAway
    done={`Deleted ${name}`}
    act={() => ask('DELETE identity/mfa/login-enforcement/{name}', { name })}
  >
    <p>The logins that it applies to no longer need MFA, unless another enforcement applies.</p>
  </Dialog>
);
