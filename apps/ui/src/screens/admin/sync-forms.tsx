import { useState } from 'react';
import type { ReactElement } from 'react';
import { mountOf, useMounts } from '../../api/mounts.ts';
import { Dependents } from '../../parts/dependents.tsx';
import { fieldError } from '../../parts/field-error.ts';
import { Question } from '../../parts/question.tsx';
import { FormDialog } from './form-dialog.tsx';
import { FormField } from './form-field.tsx';
import type { Field } from './form-field.tsx';
import { pairsOf, segmentOf, unlessMissing } from './form-values.ts';
import { secretOf } from './sync-health.ts';
import type { Copy } from './sync-health.ts';
import { FOLDER, STORES, readDestination } from './sync-status.ts';
import { useSyncWrites } from './use-sync-writes.ts';

type Texts = Readonly<Record<string, string>>;
type Props = Readonly<{ id: string; copy?: Copy | undefined; close: () => void }>;

const FIELDS: readonly (Field<Texts> & { readonly type?: string })[] = [
  { name: 'type', label: 'Store', choices: STORES },
  { name: 'name', label: 'Name', isRequired: true },
  { type: 'aws-sm', name: 'region', label: 'Region' },
  { type: 'aws-sm', name: 'access_key_id', label: 'Access key ID', isSecret: true },
  { type: 'aws-sm', name: 'secret_access_key', label: 'Secret access key', isSecret: true },
  { type: 'azure-kv', name: 'key_vault_uri', label: 'Key vault URI', isRequired: true },
  { type: 'azure-kv', name: 'tenant_id', label: 'Tenant ID' },
  { type: 'azure-kv', name: 'client_id', label: 'Client ID' },
  { type: 'azure-kv', name: 'client_secret', label: 'Client secret', isSecret: true },
  { type: 'gcp-sm', name: 'project_id', label: 'Project ID' },
  { type: 'gcp-sm', name: 'credentials', label: 'Service account key', isSecret: true, isMultiline: true },
  { type: 'gh', name: 'repository_owner', label: 'Repository owner' },
  { type: 'gh', name: 'repository_name', label: 'Repository name' },
  { type: 'gh', name: 'access_token', label: 'Access token', isSecret: true },
  { name: 'secret_name_template', label: 'Name template', hint: 'Optional, such as {{ .SecretKey }} for GitHub.' },
  { name: 'others', label: 'Other API fields', hint: 'Optional: one key=value on each line.', isMultiline: true },
];

export function NewDestination({ close, show }: Pick<Props, 'close'> & { show: (id: string) => void }): ReactElement {
  const { send } = useSyncWrites();
  const fields = FIELDS.map((field) => ({ ...field, isShown: ({ type }: Texts) => (field.type ?? type) === type }));
  const idOf = ({ type = '', name = '' }: Texts): string => `${type}/${segmentOf('Name', name)}`;
  const read = async (values: Texts): Promise<Texts | undefined> =>
    (await unlessMissing(readDestination(idOf(values)))) && values;
  const save = async (values: Texts): Promise<void> => {
    const body = pairsOf('Other API fields', values.others ?? '');
    for (const { name, isShown } of fields)
      if (values[name] && isShown(values) && !['type', 'name', 'others'].includes(name))
        body[name] = values[name].trim();
    await send('POST', idOf(values), { body });
    show(idOf(values));
  };
  const done = (values: Texts): string => `Added ${idOf(values)}.`;
  const form = { fields, save, done, close, stored: { path: (values: Texts) => FOLDER + idOf(values), read } };
  return <FormDialog<Texts> title="Add a destination" action="Add" initial={{ type: 'gh' }} {...form} />;
}

export function ReplaceCredentials({ id, close }: Props): ReactElement {
  const { update } = useSyncWrites();
  const secrets = FIELDS.filter(({ type, isSecret }) => isSecret && type === id.split('/')[0]);
  const fields = secrets.map((field) => ({ ...field, isRequired: true }));
  const save = (values: Texts): Promise<void> => update(id, values);
  const done = (): string => `Replaced the credentials of ${id}.`;
  return (
    <FormDialog<Texts> title={`Credentials of ${id}`} action="Replace" initial={{}} {...{ fields, save, done, close }}>
      <p>You become the owner of the destination, and its secrets are synced with the new credentials.</p>
    </FormDialog>
  );
}

/** Adds a secret, or sets that of `copy` again. */
export function SyncSecret({ id, copy, close }: Props): ReactElement {
  const { send } = useSyncWrites();
  const mounts = useMounts();
  const initial = { path: copy ? secretOf(copy) : '', adopt: false };
  const fields = [
    { name: 'path', label: 'Secret', hint: 'With its mount, such as secret/shop/prod.', isRequired: true },
    { name: 'adopt', label: 'Adopt: overwrite existing secrets of the same names, and become the owner' },
  ] as const;
  const save = ({ path, adopt }: typeof initial): Promise<void> => {
    const mount = mountOf(mounts.data ?? [], path)?.path;
    if (!mount) throw mounts.error ?? fieldError('Secret', 'expected a path in a mount that you may use');
    // Policies forbid adoption by not allowing the parameter, so it is left out unless chosen.
    const body = { mount: mount.slice(0, -1), secret_name: path.slice(mount.length), ...(adopt && { adopt }) };
    return send('POST', `${id}/associations/set`, { body });
  };
  const done = ({ path }: typeof initial): string => `Requested the sync of ${path}.`;
  return (
    <FormDialog title={`Sync a secret to ${id}`} action="Sync" {...{ fields, initial, save, done, close }}>
      <p>Its current value and each later one overwrite its copies.</p>
      {copy && <p>This also cancels a removal, and applies a changed name template. Either makes you the owner.</p>}
    </FormDialog>
  );
}

/** Removes the secret of `copy`, or else the destination. */
export function StopSync({ id, copy, close }: Props): ReactElement {
  const { send } = useSyncWrites();
  const [purges, setPurges] = useState<string | boolean>(false);
  const name = copy ? `${secretOf(copy)} from ${id}` : id;
  const path = copy ? `${id}/associations/remove` : id;
  const query = { [purges ? 'purge' : 'force_delete']: true };
  const body = copy && { mount: copy.mount, secret_name: copy.secret_name, ...(!purges && { keep_remote: true }) };
  const act = (): Promise<void> => send(body ? 'POST' : 'DELETE', path, body ? { body } : { query });
  return (
    <Question title={`Remove ${name}?`} action="Remove" takesAway act={act} done={`Removing ${name}.`} close={close}>
      <FormField field={{ name: 'purge', label: 'Also delete the copies' }} value={purges} change={setPurges} />
      <Dependents path={FOLDER + path} operation={body ? 'update' : 'delete'} data={body ?? query} />
    </Question>
  );
}
