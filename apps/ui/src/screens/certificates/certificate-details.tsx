import type { ReactElement } from 'react';
import { useQuery } from '@tanstack/react-query';
import { askData } from '../../api/ask.ts';
import { alternativeNamesOf, crlAddressesOf } from '../../certificates/certificate.ts';
import type { Certificate } from '../../certificates/use-certificates.ts';
import { copy } from '../../parts/copy.ts';
import { Failure } from '../../parts/failure.tsx';
import { saveFile } from '../../parts/save-file.ts';
import { Wait } from '../../parts/wait.tsx';
import { moment } from '../../words/time.ts';
import { Facts } from '../admin/table.tsx';

/** A certificate's names, validity and PEM. */
export function CertificateDetails(props: Certificate): ReactElement {
  const { mount, serial, name, issuer, fromMs, toMs, revokedMs } = props;
  const { data, error, refetch } = useQuery({
    queryKey: ['certificate', mount, serial],
    queryFn: async ({ signal }) => {
      const { certificate } = await askData('GET {pki}/cert/{serial}', { pki: mount, serial }, { signal });
      return {
        pem: `${certificate.trim()}\n`,
        names: alternativeNamesOf(certificate),
        crls: crlAddressesOf(certificate),
      };
    },
  });
  if (!data) return error ? <Failure error={error} path={`${mount}cert/${serial}`} retry={refetch} /> : <Wait />;
  return (
    <>
      <Facts
        facts={{
          'Alternative names': data.names.join(', ') || 'No DNS name, address or URI',
          'Serial number': <code>{serial}</code>,
          Issuer: `${issuer} in ${mount}`,
          Valid: `${moment(fromMs)} to ${moment(toMs)}`,
          ...(revokedMs !== undefined && { Revoked: moment(revokedMs) }),
          'CRL address': data.crls.join(', ') || 'The certificate names none',
        }}
      />
      <p className="row">
        <button type="button" className="button small" onClick={() => saveFile(`${name}.pem`, data.pem)}>
          Save PEM
        </button>
        <button type="button" className="button small" onClick={() => void copy(data.pem, 'the certificate')}>
          Copy PEM
        </button>
      </p>
    </>
  );
}
