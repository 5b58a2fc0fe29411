import { useCallback, useState } from 'react';
import type { ReactElement } from 'react';
import { ApiError } from '../../api/api-error.ts';
import { useCapabilities } from '../../api/capabilities.ts';
import type { Responses } from '@coffer/api-types';
import { resourcesOf } from '../../engines/api-document.ts';
import { askDeclared } from '../../engines/ask-declared.ts';
import type { ObjectKind } from '../../engines/layouts/object-kind.ts';
import { listItems } from '../../engines/list-items.ts';
import { useApiDocument } from '../../engines/use-api-document.ts';
import { useNames } from '../../engines/use-names.ts';
import { ActForm } from '../../parts/act-form.tsx';
import { Expiry } from '../../parts/expiry.tsx';
import { Failure } from '../../parts/failure.tsx';
import { NamePicker } from '../../parts/name-picker.tsx';
import { Wait } from '../../parts/wait.tsx';
import { Well } from '../../parts/well.tsx';
import { lasts } from '../../words/time.ts';
import { segmentOf } from '../admin/form-values.ts';
import { Facts } from '../admin/table.tsx';
import { Leaves } from '../engines/leaves.tsx';
import { DraftFields } from '../engines/settings/draft-fields.tsx';
import { useDraft } from '../engines/settings/use-draft.ts';
import { Warnings } from '../engines/settings/warnings.tsx';
import { CheckField, TextField } from '../identity/fields.tsx';

const MOUNT = 'auth/token/';

const TOKEN: ObjectKind = {
  path: 'create',
  title: 'Token',
  noun: 'token',
  groups: { Token: ['display_name', 'policies', 'ttl'] },
  labels: { num_uses: 'Use limit', meta: 'Metadata', no_default_policy: 'Omit the default policy' },
  descriptions: { policies: 'Without sudo or a role, only policies of your own token.', ttl: 'For example, 8h.' },
  choices: { type: ['service', 'batch'] },
  omit: ['id', 'no_parent'],
  resend: [],
};

type Created = Responses['POST auth/token/create'];

/** Creates a token, and shows it once. */
export function CreateToken(): ReactElement {
  const { data: document, error, refetch } = useApiDocument(MOUNT);
  const { may } = useCapabilities([`${MOUNT}create`, `${MOUNT}create-orphan`]);
  const roles = useNames(`${MOUNT}roles/`);
  const [role, setRole] = useState('');
  const [wantsOrphan, setWantsOrphan] = useState(false);
  const [created, setCreated] = useState<Created>();
  const close = useCallback(() => setCreated(undefined), []);
  const resource = document && resourcesOf(document, MOUNT).find(({ template }) => template.startsWith('create'));
  // Without policies or a role, the server would copy all policies of the caller, even root.
  const kind = { ...TOKEN, required: role === '' ? ['policies'] : [] };
  const { groups, draft, edit, body } = useDraft(kind, resource?.fields ?? []);
  if (!document) return error ? <Failure error={error} path="sys/internal/specs/openapi" retry={refetch} /> : <Wait />;
  if (created) return <NewToken created={created} close={close} />;
  const [mayChild, mayOrphan] = [may(`${MOUNT}create`, 'update'), may(`${MOUNT}create-orphan`, 'update')];
  const create = async (): Promise<void> => {
    if (role === '' && listItems('policies', draft.texts.get('policies') ?? '').length === 0)
      throw new ApiError(400, 'Policies: expected at least one policy');
    const plain = wantsOrphan || !mayChild ? 'create-orphan' : 'create';
    const path = role === '' ? plain : `create/${segmentOf('Token role', role)}`;
    setCreated(await askDeclared<Created>('POST', MOUNT + path, body()));
  };
  return (
    <div className="settings-form">
      <ActForm action="Create token" isReady={role !== '' || mayChild || mayOrphan} act={create}>
        {(roles.names.length > 0 || roles.mayHaveOthers) && (
          <div className="field">
            <TextField label="Token role" hint="A role presets and limits the settings." value={role} set={setRole} />
            <NamePicker reference={{ folder: `${MOUNT}roles/`, noun: 'role' }} text={role} type={setRole} />
          </div>
        )}
        <DraftFields mount={MOUNT} groups={groups} draft={draft} edit={edit} canRemoveSecrets={false} />
        {role === '' && mayChild && mayOrphan && (
          <CheckField label="Orphan: stays valid after your own token ends" value={wantsOrphan} set={setWantsOrphan} />
        )}
      </ActForm>
    </div>
  );
}

function NewToken({ created, close }: { readonly created: Created; readonly close: () => void }): ReactElement {
  const { auth, warnings } = created;

  return (
    <div className="form">
      <p role="status">Copy the token now: it is not shown again.</p>
      <Well label="the token" read={() => Promise.resolve(auth.client_token)} />
      <Facts
        facts={{
          Policies: auth.policies?.join(', '),
          TTL: auth.lease_duration === 0 ? 'Unlimited' : lasts(auth.lease_duration),
          Accessor: auth.accessor || 'None',
        }}
      />
      {!auth.orphan && (
        <p className="warn">
          <Expiry ttlSeconds={auth.lease_duration} /> Revoking your own token revokes this one too.
        </p>
      )}
      {warnings && <Warnings warnings={warnings} />}
      <Leaves answer={created} close={close} />
    </div>
  );
}
