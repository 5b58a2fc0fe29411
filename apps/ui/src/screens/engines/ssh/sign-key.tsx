import { useState } from 'react';
import type { ReactElement } from 'react';
import { askData } from '../../../api/ask.ts';
import { useCapabilities } from '../../../api/capabilities.ts';
import { copiesOfWrite } from '../../../api/copies.ts';
import type { Copies } from '../../../api/copies.ts';
import { ActForm } from '../../../parts/act-form.tsx';
import { CopyAs } from '../../../parts/copy-as.tsx';
import { LongText } from '../../../parts/long-text.tsx';
import { Told } from '../../../parts/told.tsx';
import { readSshCertificate } from '../../../ssh/ssh-certificate.ts';
import { listed, moment } from '../../../words/time.ts';
import { FieldInput } from '../field-input.tsx';
import { RoleField } from '../role-field.tsx';
import type { RoleFormProps } from '../role-field.tsx';

/** Certifies a public key, and says what the certificate allows. */
export function SignKey({ mount, role: given }: RoleFormProps): ReactElement {
  const [role, setRole] = useState(given ?? '');
  const [copies, setCopies] = useState<Copies>({});
  const [key, setKey] = useState('');
  const [users, setUsers] = useState('');
  const [ttl, setTtl] = useState('');
  const [line, setLine] = useState('');
  const path = `${mount}sign/${role}`;
  const { may, known } = useCapabilities(role === '' ? [] : [path]);
  const maySign = may(path, 'update');
  const sign = async (): Promise<void> => {
    setLine('');
    const body = {
      public_key: key.trim(),
      ...(users.trim() === '' ? {} : { valid_principals: users.split(',').map((user) => user.trim()) }),
      ...(ttl.trim() === '' ? {} : { ttl }),
    };
    const told = await askData('POST {ssh}/sign/{role}', { ssh: mount, role, ...body });
    setCopies(copiesOfWrite(path, body, new Set()));
    setLine(told.signed_key.trim());
  };
  return (
    <section>
      {given === undefined && <h2>Sign a key</h2>}
      <ActForm action="Sign" isReady={maySign && key.trim() !== ''} act={sign}>
        {given === undefined && <RoleField mount={mount} value={role} type={setRole} />}
        {known && !maySign && <p className="hint">Your policies do not allow signing with this role.</p>}
        <LongText
          label="Public key"
          value={key}
          type={setKey}
          hint="For example, the contents of ~/.ssh/id_ed25519.pub."
        />
        <FieldInput
          field={{
            name: 'Principals',
            schema: { description: "Defaults to the role's default user." },
            isRequired: false,
          }}
          value={users}
          type={setUsers}
        />
        <FieldInput
          field={{
            name: 'TTL',
            schema: { description: "For example, 8h. Defaults to the role's TTL." },
            isRequired: false,
          }}
          value={ttl}
          type={setTtl}
        />
      </ActForm>
      {line !== '' && <Signed line={line} />}
      {line !== '' && <CopyAs forms={copies} />}
    </section>
  );
}

function Signed({ line }: { readonly line: string }): ReactElement {
  const { kind, keyId, principals, toMs, extensions } = readSshCertificate(line);
  const who = principals.length === 0 ? `any ${kind}` : listed(principals);
  return (
    <>
      <p className="read" role="status">
        Signed. It is valid for <b>{who}</b> until <b>{moment(toMs)}</b>.{' '}
        {extensions.length > 0 && <>It allows {listed(extensions)}. </>} Hosts log it as <code>{keyId}</code>.
      </p>
      <Told label="Certificate" text={line} file="id-cert.pub" />
    </>
  );
}
