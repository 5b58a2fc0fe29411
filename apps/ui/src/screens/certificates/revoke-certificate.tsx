import type { ReactElement } from 'react';
import { ApiError } from '../../api/api-error.ts';
import { ask } from '../../api/ask.ts';
import type { Certificate } from '../../certificates/use-certificates.ts';
import { Dependents } from '../../parts/dependents.tsx';
import { Question } from '../../parts/question.tsx';

type RevokeProps = Pick<Certificate, 'mount' | 'serial' | 'name'> & {
  readonly isCa?: boolean;
  readonly close: () => void;
};

/** Asks before a certificate is revoked. */
export function RevokeCertificate({ mount, serial, name, isCa, close }: RevokeProps): ReactElement {
  const revoke = async (): Promise<void> => {
    const response = await ask('POST {pki}/revoke', { pki: mount, serial_number: serial });
    // An expired certificate is not revoked, which only a warning says.
    if (!response?.data) throw new ApiError(409, response?.warnings?.join(' ') || 'The mount has not revoked it');
  };
  return (
    <Question
      title={`Revoke the ${isCa ? 'CA' : 'certificate of'} ${name}?`}
      action="Revoke"
      takesAway
      act={revoke}
      done={`Revoked the certificate of ${name}.`}
      failed="Not revoked."
      close={close}
    >
      <p>
        The certificate is added to the CRL, and OCSP reports it as revoked. Clients that check neither accept it until
        it expires. This cannot be undone.
      </p>
      {isCa && (
        <p className="warn">
          Clients that check will reject every certificate that this CA has signed. Its serial number is{' '}
          <code>{serial}</code>.
        </p>
      )}
      {isCa !== false && <Dependents path={`${mount}revoke`} data={{ serial_number: serial }} />}
    </Question>
  );
}
