import { useCallback, useState } from 'react';
import type { ReactElement } from 'react';
import { askData } from '../../../api/ask.ts';
import { useCapabilities } from '../../../api/capabilities.ts';
import { copiesOfWrite } from '../../../api/copies.ts';
import type { Copies } from '../../../api/copies.ts';
import { ActForm } from '../../../parts/act-form.tsx';
import { CopyAs } from '../../../parts/copy-as.tsx';
import { saveFile } from '../../../parts/save-file.ts';
import { Well } from '../../../parts/well.tsx';
import { moment } from '../../../words/time.ts';
import { itemsOf } from '../../admin/form-values.ts';
import { FieldInput } from '../field-input.tsx';
import { Leaves } from '../leaves.tsx';
import { RoleField } from '../role-field.tsx';
import type { RoleFormProps } from '../role-field.tsx';
import type { Data } from '@coffer/api-types';
import { required } from '../../../api/required.ts';

type Issued = Data<'POST {pki}/issue/{role}'>;

const FIELDS = [
  { name: 'common_name', label: 'Common name', hint: 'For example, www.example.com.' },
  { name: 'alt_names', label: 'Alternative names', hint: 'Comma-separated.' },
  { name: 'ip_sans', label: 'IP addresses', hint: 'Comma-separated.' },
  { name: 'ttl', label: 'TTL', hint: "For example, 720h. Defaults to the role's TTL." },
] as const;

type Typed = Readonly<Partial<Record<(typeof FIELDS)[number]['name'], string>>>;

/** Has the engine make a key and certify it. */
export function IssueCertificate({ mount, role: given }: RoleFormProps): ReactElement {
  const [role, setRole] = useState(given ?? '');
  const [copies, setCopies] = useState<Copies>({});
  const [typed, setTyped] = useState<Typed>({});
  const [issued, setIssued] = useState<Issued & { readonly name: string }>();
  const close = useCallback(() => setIssued(undefined), []);
  const path = `${mount}issue/${role}`;
  const { may, known } = useCapabilities(role === '' ? [] : [path]);
  const mayIssue = may(path, 'update');
  const name = (typed.common_name ?? '').trim();
  const issue = async (): Promise<void> => {
    const names = itemsOf(typed.alt_names ?? '');
    const addresses = itemsOf(typed.ip_sans ?? '');
    const ttl = (typed.ttl ?? '').trim();
    const asked = {
      common_name: name,
      ...(names.length > 0 && { alt_names: names }),
      ...(addresses.length > 0 && { ip_sans: addresses }),
      ...(ttl !== '' && { ttl }),
    };
    setIssued({ ...(await askData('POST {pki}/issue/{role}', { pki: mount, role, ...asked })), name });
    setCopies(copiesOfWrite(path, asked, new Set()));
    setTyped({});
  };
  return (
    <>
      {issued ? (
        <>
          <p className="read" role="status">
            Issued for <b>{issued.name}</b>, until {moment(issued.expiration * 1000)}. The private key is shown only
            once: save it now.
          </p>
          <p className="row">
            <button type="button" className="button primary" onClick={() => saveWhole(issued)}>
              Save certificate and key
            </button>
            <button type="button" className="button" onClick={() => saveFile(`${issued.name}.pem`, chainOf(issued))}>
              Save the certificate
            </button>
          </p>
          <div className="form">
            <Well label="the private key" read={() => Promise.resolve(required(issued, 'private_key'))} />
          </div>
          <Leaves answer={issued} close={close} />
          <CopyAs forms={copies} />
        </>
      ) : (
        <ActForm action="Issue" isReady={mayIssue && name !== ''} act={issue}>
          {given === undefined && <RoleField mount={mount} value={role} type={setRole} />}
          {known && !mayIssue && (
            <p className="hint">Your policies do not allow issuing certificates with this role.</p>
          )}
          {FIELDS.map(({ name: field, label, hint }) => (
            <FieldInput
              key={field}
              label={label}
              field={{ name: field, schema: { description: hint }, isRequired: field === 'common_name' }}
              value={typed[field] ?? ''}
              type={(text) => setTyped({ ...typed, [field]: text })}
            />
          ))}
        </ActForm>
      )}
    </>
  );
}

/** As servers want it: first the certificate, then who certified whom. */
export const chainOf = ({
  certificate,
  ca_chain: chain = [],
}: {
  readonly certificate: string;
  readonly ca_chain?: readonly string[];
}): string => [certificate, ...chain].map((pem) => `${pem.trim()}\n`).join('');

const saveWhole = (issued: Issued & { readonly name: string }): void =>
  saveFile(`${issued.name}-with-key.pem`, `${required(issued, 'private_key').trim()}\n${chainOf(issued)}`);
