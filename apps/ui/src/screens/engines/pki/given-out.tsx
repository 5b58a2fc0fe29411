import { useState } from 'react';
import type { ReactElement } from 'react';
import { useCapabilities } from '../../../api/capabilities.ts';
import { useCertificates } from '../../../certificates/use-certificates.ts';
import { Failure } from '../../../parts/failure.tsx';
import { CertificateTable } from '../../certificates/certificate-table.tsx';
import { RevokeCertificate } from '../../certificates/revoke-certificate.tsx';
import { Named } from '../named.tsx';

/** Certificates that are good, with the way to take one back. */
export function GivenOut({ mount }: { readonly mount: string }): ReactElement | null {
  const { certificates, sources, isPartial, error } = useCertificates(mount);
  const revoke = `${mount}revoke`;
  const mayRevoke = useCapabilities([revoke]).may(revoke, 'update');
  const [serial, setSerial] = useState<string>();
  if (certificates.length === 0 && !mayRevoke && !error && !isPartial) return null;
  return (
    <section>
      <h2>Issued certificates</h2>
      {error && <Failure error={error} path={sources[0] ?? mount} operation="list" />}
      {certificates.length > 0 && <CertificateTable certificates={certificates} />}
      {isPartial && <p className="foot">Not all were checked. There may be more.</p>}
      {mayRevoke && (certificates.length === 0 || isPartial) && (
        <Named label="Serial number of a certificate to revoke" open={setSerial} />
      )}
      {serial !== undefined && (
        <RevokeCertificate mount={mount} serial={serial} name={serial} close={() => setSerial(undefined)} />
      )}
    </section>
  );
}
