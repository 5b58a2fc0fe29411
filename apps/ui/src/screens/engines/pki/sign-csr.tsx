import { useState } from 'react';
import type { ReactElement } from 'react';
import { ask } from '../../../api/ask.ts';
import { useCapabilities } from '../../../api/capabilities.ts';
import { copiesOfWrite } from '../../../api/copies.ts';
import type { Copies } from '../../../api/copies.ts';
import type { Responses } from '@coffer/api-types';
import { ActForm } from '../../../parts/act-form.tsx';
import { CopyAs } from '../../../parts/copy-as.tsx';
import { fieldError } from '../../../parts/field-error.ts';
import { LongText } from '../../../parts/long-text.tsx';
import { Told } from '../../../parts/told.tsx';
import { moment } from '../../../words/time.ts';
import { TextField } from '../../identity/fields.tsx';
import { RoleField } from '../role-field.tsx';
import type { RoleFormProps } from '../role-field.tsx';
import { Warnings } from '../settings/warnings.tsx';
import { chainOf } from './issue-certificate.tsx';

/** Certifies a key that stays with its owner, within the limits of a role. */
export function SignCsr({ mount, role: given }: RoleFormProps): ReactElement {
  const [role, setRole] = useState(given ?? '');
  const [copies, setCopies] = useState<Copies>({});
  const [csr, setCsr] = useState('');
  const [name, setName] = useState('');
  const [ttl, setTtl] = useState('');
  const [reply, setReply] = useState<Responses['POST {pki}/sign/{role}']>();
  const path = `${mount}sign/${role}`;
  const { may, known } = useCapabilities(role === '' ? [] : [path]);
  const sign = async (): Promise<void> => {
    setReply(undefined);
    if (csr.includes('PRIVATE KEY-----'))
      throw fieldError('CSR', 'the text contains a private key, and was not sent. Paste only the request');
    const optional = {
      ...(name.trim() === '' ? {} : { common_name: name.trim() }),
      ...(ttl.trim() === '' ? {} : { ttl: ttl.trim() }),
    };
    setReply(await ask('POST {pki}/sign/{role}', { pki: mount, role, csr, ...optional }));
    setCopies(copiesOfWrite(path, { csr, ...optional }, new Set()));
    setCsr('');
  };
  const signed = reply?.data;
  return (
    <>
      <ActForm action="Sign" isReady={may(path, 'update') && csr.trim() !== ''} act={sign}>
        {given === undefined && <RoleField mount={mount} value={role} type={setRole} />}
        {known && !may(path, 'update') && <p className="hint">Your policies do not allow signing with this role.</p>}
        <LongText label="CSR" hint="The certificate signing request, in PEM." value={csr} type={setCsr} />
        <TextField
          label="Common name"
          hint="Only if the role does not take it from the CSR."
          value={name}
          set={setName}
        />
        <TextField label="TTL" hint="For example, 720h. Defaults to the role's TTL." value={ttl} set={setTtl} />
      </ActForm>
      {signed && (
        <>
          <p className="read settings-note" role="status">
            Signed <code>{signed.serial_number}</code>, valid until {moment(signed.expiration * 1000)}.
          </p>
          <Warnings warnings={reply.warnings ?? []} />
          <Told label="Certificate chain" text={chainOf(signed)} file="certificate.pem" />
          <CopyAs forms={copies} />
        </>
      )}
    </>
  );
}
