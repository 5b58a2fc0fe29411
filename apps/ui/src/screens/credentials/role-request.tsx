import { useEffect, useRef, useState } from 'react';
import type { ReactElement } from 'react';
import { ApiError } from '../../api/api-error.ts';
import { copiesOf, copiesOfWrite } from '../../api/copies.ts';
import type { Copies } from '../../api/copies.ts';
import type { Role } from '../../credentials/find-roles.ts';
import { actionPath } from '../../credentials/role-kinds.ts';
import type { RoleAction } from '../../credentials/role-kinds.ts';
import { bodyOf, resourcesOf } from '../../engines/api-document.ts';
import { askDeclared } from '../../engines/ask-declared.ts';
import { isPattern } from '../../engines/granted-names.ts';
import { useApiDocument } from '../../engines/use-api-document.ts';
import { ActForm } from '../../parts/act-form.tsx';
import { CopyAs } from '../../parts/copy-as.tsx';
import { Failure } from '../../parts/failure.tsx';
import { FormFailure } from '../../parts/form-failure.tsx';
import type { Lease } from '../../parts/lease-life.tsx';
import { useAction } from '../../parts/use-action.ts';
import { Wait } from '../../parts/wait.tsx';
import { Answer } from '../engines/answer.tsx';
import { FieldInputs } from '../engines/field-input.tsx';
import { Named } from '../engines/named.tsx';
import { IssueCertificate } from '../engines/pki/issue-certificate.tsx';
import { SignCsr } from '../engines/pki/sign-csr.tsx';
import { SignKey } from '../engines/ssh/sign-key.tsx';

interface RoleRequestProps {
  readonly role: Role;
  readonly action: RoleAction;
  /** The same function each time. */
  readonly close: () => void;
}

type Values = Readonly<Record<string, unknown>>;
type Credential = Lease & { readonly data: Values; readonly copies: Copies };

const FORMS = new Map([
  ['pki issue/{role}', IssueCertificate],
  ['pki sign/{role}', SignCsr],
  ['ssh sign/{role}', SignKey],
]);

/** Fields of credentials that are no secret. */
const OPEN = [
  'username',
  'access_key',
  'arn',
  'dn',
  'ip',
  'port',
  'key_type',
  'serial_number',
  'service_account_name',
  'service_account_namespace',
  'ttl',
  'rotation_period',
  'last_vault_rotation',
].map((name) => ({ name, schema: {}, isRequired: false }));

/** Requests a credential: at once if that takes no input, so render it only after the user has asked. */
export function RoleRequest({ role, action, close }: RoleRequestProps): ReactElement {
  const [name, setName] = useState(role.name);
  const [credential, setCredential] = useState<Credential>();
  const mount = role.mount.path;
  const path = actionPath(mount, action, name);
  const send = async (body?: Values): Promise<void> => {
    const response = await askDeclared<Omit<Credential, 'copies'>>(body ? 'POST' : 'GET', path, body);
    if (!response?.data) throw new ApiError(404, `${path} returned no credentials`);
    setCredential({
      ...response,
      copies: body ? copiesOfWrite(path, body, new Set()) : copiesOf({ path, does: 'read' }),
    });
  };
  const Form = FORMS.get(`${role.mount.type} ${action.template}`);
  if (isPattern(name)) return <Named label="Name of the role" action={action.label} open={setName} />;
  if (Form) return <Form mount={mount} role={name} />;
  if (credential)
    return (
      <>
        <Answer
          data={credential.data}
          fields={OPEN}
          lease={credential.lease_id ? credential : undefined}
          close={close}
        />
        <CopyAs forms={credential.copies} />
      </>
    );
  return action.capability === 'read' ? (
    <SendOnce send={send} />
  ) : (
    <DeclaredForm mount={mount} action={action} send={send} />
  );
}

function SendOnce({ send }: { readonly send: () => Promise<void> }): ReactElement {
  const isSent = useRef(false);
  const { run, failure } = useAction();
  useEffect(() => {
    if (isSent.current) return;
    isSent.current = true;
    run({ act: send, failed: 'The request failed.' });
  }, [run, send]);
  return failure.error === undefined ? <Wait /> : <FormFailure {...failure} />;
}

interface DeclaredFormProps {
  readonly mount: string;
  readonly action: RoleAction;
  readonly send: (body: Values) => Promise<void>;
}

/** Asks for the fields that the engine declares. */
function DeclaredForm({ mount, action, send }: DeclaredFormProps): ReactElement {
  const { data, error, refetch } = useApiDocument(mount);
  const [typed, setTyped] = useState<ReadonlyMap<string, string>>(new Map());
  if (!data) return error ? <Failure error={error} path="sys/internal/specs/openapi" retry={refetch} /> : <Wait />;
  const fields = resourcesOf(data, mount).find(({ template }) => template === action.template)?.fields ?? [];
  return (
    <ActForm action={action.label} act={() => send(bodyOf(fields, typed))}>
      <FieldInputs fields={fields} typed={typed} change={setTyped} />
    </ActForm>
  );
}
