import { useState } from 'react';
import type { ReactElement } from 'react';
import { ApiError } from '../../api/api-error.ts';
import { ask, askData } from '../../api/ask.ts';
import { Dependents } from '../../parts/dependents.tsx';
import { Question } from '../../parts/question.tsx';
import { FormDialog } from './form-dialog.tsx';
import type { Field } from './form-field.tsx';
import { pairsOf, segmentOf, unlessMissing } from './form-values.ts';
import { fullPath } from './namespace-api.ts';
import type { NamespaceInfo, NamespaceLocation } from './namespace-api.ts';
import type { OneTimeSecret } from './shown-once.tsx';

type NamespaceValues = Readonly<Record<'name' | 'metadata', string>>;

const FIELDS: readonly Field<NamespaceValues>[] = [
  { name: 'name', label: 'Name', isKey: true, isRequired: true },
  { name: 'metadata', label: 'Custom metadata', hint: 'One key=value on each line.', isMultiline: true },
];

const valuesOf = (name: string, { custom_metadata: metadata }: NamespaceInfo): NamespaceValues => ({
  name,
  metadata: Object.entries(metadata)
    .map(([key, value]) => `${key}=${value}`)
    .join('\n'),
});

/** Whether the form would write the same metadata back: it could not tell a line break in a value from the next key. */
export const isEditable = ({ custom_metadata: metadata }: NamespaceInfo): boolean =>
  Object.entries(metadata).every(
    ([key, value]) => /^[^=\r\n]+$/.test(key) && !/[\r\n]/.test(value) && key === key.trim() && value === value.trim(),
  );

interface NamespaceFormProps {
  readonly parent: string;
  /** Undefined for a new one. */
  readonly edited?: { readonly name: string; readonly info: NamespaceInfo };
  readonly close: () => void;
}

export function NamespaceForm({ parent, edited, close }: NamespaceFormProps): ReactElement {
  const inParent = { namespace: fullPath(parent) };
  const read = async ({ name }: NamespaceValues): Promise<NamespaceValues | undefined> => {
    const info = await unlessMissing(askData('GET sys/namespaces/{path}', { path: segmentOf('Name', name) }, inParent));
    return info && valuesOf(name, info);
  };
  const save = async ({ name, metadata }: NamespaceValues): Promise<void> => {
    const fields = { path: segmentOf('Name', name), custom_metadata: pairsOf('Custom metadata', metadata) };
    await askData('POST sys/namespaces/{path}', fields, inParent);
  };
  return (
    <FormDialog
      title={edited ? `Edit ${parent}${edited.name}` : `New namespace in ${fullPath(parent) || 'root'}`}
      action={edited ? 'Save' : 'Create'}
      fields={FIELDS}
      initial={edited ? valuesOf(edited.name, edited.info) : { name: '', metadata: '' }}
      isEdit={edited !== undefined}
      stored={{ path: ({ name }) => `${parent}sys/namespaces/${name.trim()}`, read }}
      save={save}
      done={({ name }) => `${edited ? 'Saved' : 'Created'} the namespace ${parent}${name}.`}
      close={close}
    />
  );
}

interface DialogProps {
  readonly at: NamespaceLocation;
  readonly close: () => void;
}

export function LockNamespace({
  at,
  close,
  show,
}: DialogProps & { readonly show: (key: OneTimeSecret) => void }): ReactElement {
  const lock = async (): Promise<void> => {
    const { unlock_key: value } = await askData(
      'POST sys/namespaces/api-lock/lock/{path}',
      { path: at.name },
      { namespace: fullPath(at.parent) },
    );
    show({ label: 'unlock key', of: at.relativePath, value });
  };
  return (
    <Question
      title={`Lock ${at.relativePath}?`}
      action="Lock namespace"
      takesAway
      act={lock}
      done={`Locked ${at.relativePath}.`}
      close={close}
    >
      <p>All requests to it and its child namespaces fail until it is unlocked. Leases continue to expire.</p>
    </Question>
  );
}

export function UnlockNamespace({ at, close, hasSudo }: DialogProps & { readonly hasSudo: boolean }): ReactElement {
  const hint = hasSudo ? 'Optional, because your token has sudo.' : 'It was shown when the namespace was locked.';
  const unlock = async ({ key }: { readonly key: string }): Promise<void> => {
    await ask(
      'POST sys/namespaces/api-lock/unlock/{path}',
      { path: at.name, unlock_key: key.trim() },
      { namespace: fullPath(at.parent) },
    );
  };
  return (
    <FormDialog
      title={`Unlock ${at.relativePath}`}
      action="Unlock"
      fields={[{ name: 'key', label: 'Unlock key', hint, isSecret: true, isRequired: !hasSudo }]}
      initial={{ key: '' }}
      save={unlock}
      done={() => `Unlocked ${at.relativePath}.`}
      close={close}
    />
  );
}

export function DeleteNamespace({ at, close }: DialogProps): ReactElement {
  const [typed, setTyped] = useState('');
  const remove = async (): Promise<void> => {
    const response = await ask('DELETE sys/namespaces/{path}', { path: at.name }, { namespace: fullPath(at.parent) });
    if (!response?.data) throw new ApiError(409, response?.warnings?.join(' ') || 'The namespace does not exist');
  };
  return (
    <Question
      title={`Delete ${at.relativePath}?`}
      action="Delete"
      takesAway
      isReady={typed === at.name}
      act={remove}
      done={`Deleting ${at.relativePath}.`}
      close={close}
    >
      <p>
        Its tokens and leases are revoked. Its secrets, policies and identities are destroyed. Only restoring a snapshot
        can undo this.
      </p>
      <Dependents path={`sys/namespaces/${at.name}`} namespace={fullPath(at.parent)} />
      <label className="field admin-fields">
        Type {at.name} to confirm
        <input autoComplete="off" spellCheck={false} value={typed} onChange={(event) => setTyped(event.target.value)} />
      </label>
    </Question>
  );
}
