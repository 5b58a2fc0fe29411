import type { ReactElement } from 'react';
import { ApiError } from '../../../api/api-error.ts';
import { askData } from '../../../api/ask.ts';
import { encodePath } from '../../../api/call.ts';
import { namespace } from '../../../api/namespace.ts';
import type { Authority } from '../../../certificates/authorities.ts';
import { ActionButton } from '../../../parts/action-button.tsx';
import { Copyable } from '../../../parts/copyable.tsx';
import { saveFile } from '../../../parts/save-file.ts';

/** Where clients fetch the CRL of an issuer, and the CRL itself. */
export function Crl({ mount, id, name }: Pick<Authority, 'mount' | 'id' | 'name'>): ReactElement {
  // A client sends no namespace header, so the namespace is part of the path.
  const path = `${namespace() && `${namespace()}/`}${mount}issuer/${id}/crl/der`;
  const save = async (): Promise<void> => {
    const { crl } = await askData('GET {pki}/issuer/{issuer_ref}/crl', { pki: mount, issuer_ref: id });
    if (crl === '') throw new ApiError(404, 'This CA has no CRL');
    saveFile(`${name}.crl.pem`, `${crl.trim()}\n`);
  };
  return (
    <>
      <p>Clients fetch its revocation list from this address, without a token:</p>
      <Copyable label={`the CRL address of ${name}`} text={`${location.origin}/v1/${encodePath(path)}`} />
      <ActionButton verb="Save CRL" of={`of ${name}`} className="button small" act={save} failed="Not saved." />
    </>
  );
}
