import { useState } from 'react';
import type { ReactElement } from 'react';
import { useCapabilities } from '../../../api/capabilities.ts';
import { useCertificates } from '../../../certificates/use-certificates.ts';
import { CertificateSearch } from '../../certificates/certificate-search.tsx';
import { RevokeCertificate } from '../../certificates/revoke-certificate.tsx';
import { Named } from '../named.tsx';

/** The certificates of a mount, with the way to revoke one. */
export function GivenOut({ mount }: { readonly mount: string }): ReactElement | null {
  const { certificates, sources, isPartial, error } = useCertificates('Valid', mount);
  const revoke = `${mount}revoke`;
  const mayRevoke = useCapabilities([revoke]).may(revoke, 'update');
  const [serial, setSerial] = useState<string>();
  if (sources.length === 0 && !mayRevoke && !error) return null;
  return (
    <section>
      <h2>Issued certificates</h2>
      <CertificateSearch mount={mount} />
      {mayRevoke && (certificates.length === 0 || isPartial) && (
        <Named label="Serial number of a certificate to revoke" open={setSerial} />
      )}
      {serial !== undefined && (
        <RevokeCertificate mount={mount} serial={serial} name={serial} close={() => setSerial(undefined)} />
      )}
    </section>
  );
}
