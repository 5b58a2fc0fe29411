import { useState } from 'react';
import type { ReactElement } from 'react';
import { useNavigate } from '@tanstack/react-router';
import { ApiError } from '../../api/api-error.ts';
import { ask, askData } from '../../api/ask.ts';
import { changedFields } from '../../api/conflict.ts';
import { checkedWrite } from '../../api/preconditions.ts';
import { unseenChange } from '../../api/unseen-change.ts';
import { useFormDraft } from '../../editor/use-form-draft.ts';
import type { FormDraft } from '../../editor/use-form-draft.ts';
import { POLICY_REFERENCE } from '../../engines/references.ts';
import { Dependents } from '../../parts/dependents.tsx';
import { NamePicker } from '../../parts/name-picker.tsx';
import { entityTitle } from '../../words/entity.ts';
import { Dialog } from './dialogs.tsx';
import { PairsField, SelectField, TextField, metadataOf, nameOf, pairsOf } from './fields.tsx';
import type { Pairs } from './fields.tsx';
import { readEntity, readGroup } from './identity-api.ts';
import type { Entity, IdentityRecord, Kind } from './identity-api.ts';
import { PLURAL } from './search-api.ts';

interface Values {
  readonly name: string;
  readonly policies: string;
  readonly metadata: Pairs;
}

const GROUP_TYPES = [
  ['internal', 'Internal: you choose the members'],
  ['external', 'External: an auth method reports them at login'],
] as const;

const valuesOf = (record?: IdentityRecord): Values => ({
  name: record?.name ?? '',
  policies: record?.policies?.join(', ') ?? '',
  metadata: pairsOf(record?.metadata),
});

const namesIn = (text: string): readonly string[] => text.split(',').flatMap((name) => name.trim() || []);

const bodyOf = ({ name, policies, metadata }: Partial<Values>) => ({
  ...(name === undefined ? {} : { name: nameOf('Name', name) }),
  ...(policies === undefined ? {} : { policies: namesIn(policies) }),
  ...(metadata === undefined ? {} : { metadata: metadataOf(metadata) }),
});

function Fields({
  draft,
  isManaged,
}: {
  readonly draft: FormDraft<Values>;
  readonly isManaged: boolean;
}): ReactElement {
  const policies = draft.bind('policies');
  return (
    <>
      <TextField
        label="Name"
        required
        readOnly={isManaged}
        hint={isManaged ? 'Managed by SCIM: change it in the identity provider.' : undefined}
        {...draft.bind('name')}
      />
      <div className="field">
        <TextField label="Policies" hint="Separate names with commas." {...policies} />
        <NamePicker reference={POLICY_REFERENCE} text={policies.value} type={policies.set} separator=", " />
      </div>
      <PairsField label="Metadata" {...draft.bind('metadata')} />
    </>
  );
}

export function CreateRecord({ kind }: { readonly kind: Kind }): ReactElement {
  const navigate = useNavigate();
  const draft = useFormDraft(valuesOf());
  const [type, setType] = useState('internal');
  const create = async (): Promise<void> => {
    const body = { ...bodyOf(draft.edits), create_only: true };
    const { id } = await (kind === 'entity'
      ? askData('POST identity/entity', body)
      : askData('POST identity/group', { ...body, type: type === 'external' ? type : 'internal' }));
    await navigate({ to: '/identity', search: { [kind]: id } });
  };
  return (
    <Dialog title={`New ${kind}`} action="Create" done={`Created ${draft.values.name.trim()}`} act={create}>
      <Fields draft={draft} isManaged={false} />
      {kind === 'group' && <SelectField label="Type" options={GROUP_TYPES} value={type} set={setType} />}
    </Dialog>
  );
}

interface RecordProps {
  readonly kind: Kind;
  readonly record: IdentityRecord;
}

export function EditRecord({ kind, record }: RecordProps): ReactElement {
  const { id } = record;
  const draft = useFormDraft(valuesOf(record));
  const save = async (): Promise<void> => {
    const check = async (): Promise<void> => {
      const current = await (kind === 'entity' ? readEntity(id) : readGroup(id));
      draft.check(current && valuesOf(current));
    };
    await checkedWrite(check, () => ask(`POST identity/${kind}/id/{id}`, { id, ...bodyOf(draft.edits) }));
  };
  return (
    <Dialog
      title={`Edit ${entityTitle(record)}`}
      action="Save"
      done={`Saved ${entityTitle({ ...record, name: draft.values.name.trim() })}`}
      act={save}
    >
      <Fields draft={draft} isManaged={record.scim_client_id !== undefined} />
    </Dialog>
  );
}

/** Logins update the aliases of a record and the members of an external group, which is no conflict. */
const editedPartOf = (record: IdentityRecord): Readonly<Record<string, unknown>> => ({
  ...valuesOf(record),
  ...('aliases' in record
    ? { disabled: record.disabled, aliases: record.aliases.map(({ id }) => id) }
    : { subgroups: record.member_group_ids, members: record.type === 'internal' && record.member_entity_ids }),
});

/** Sends a write only if the record is still as the page showed it. @throws ApiError */
const writeIfUnchanged = ({ kind, record }: RecordProps, write: () => Promise<unknown>): Promise<unknown> =>
  checkedWrite(async () => {
    const current = await (kind === 'entity' ? readEntity(record.id) : readGroup(record.id));
    if (!current) throw new ApiError(409, `Somebody else deleted this ${kind}`);
    if (changedFields(editedPartOf(record), editedPartOf(current)).length > 0) throw unseenChange(kind);
  }, write);

export function DeleteRecord({ kind, record }: RecordProps): ReactElement {
  const { id } = record;
  const name = entityTitle(record);
  const navigate = useNavigate();
  const remove = async (): Promise<void> => {
    await writeIfUnchanged({ kind, record }, () => ask(`DELETE identity/${kind}/id/{id}`, { id }));
    await navigate({ to: '/identity', search: { list: PLURAL[kind] } });
  };
  return (
    <Dialog title={`Delete ${name}?`} action={`Delete ${kind}`} takesAway done={`Deleted ${name}`} act={remove}>
      <p>
        {kind === 'entity'
          ? 'Its aliases, memberships and TOTP secrets are deleted too, and its leases are revoked. The next login creates a new entity: to block access, disable the entity instead.'
          : 'Its members lose the policies that they get through it immediately. The members themselves are not deleted.'}
      </p>
      {kind === 'group' && <Dependents path={`identity/group/id/${id}`} />}
      <p>This cannot be undone.</p>
    </Dialog>
  );
}

/** Disables an enabled entity, or enables a disabled one. */
export function ToggleEntity({ entity }: { readonly entity: Entity }): ReactElement {
  const { id, disabled } = entity;
  const name = entityTitle(entity);
  const verb = disabled ? 'Enable' : 'Disable';
  const toggle = (): Promise<unknown> => ask('POST identity/entity/id/{id}', { id, disabled: !disabled });
  // Disabling loses nothing and may be urgent, so no change stops it.
  const act = disabled ? () => writeIfUnchanged({ kind: 'entity', record: entity }, toggle) : toggle;
  return (
    <Dialog
      title={`${verb} ${name}?`}
      action={`${verb} entity`}
      takesAway={!disabled}
      done={`${verb}d ${name}`}
      act={act}
    >
      <p>
        {disabled
          ? 'It can log in again, and its unexpired tokens work again.'
          : 'Its logins and all requests with its tokens are rejected until you enable it. Its leases are revoked.'}
      </p>
    </Dialog>
  );
}
