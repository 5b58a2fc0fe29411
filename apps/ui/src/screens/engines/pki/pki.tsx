import { useState } from 'react';
import type { ReactElement } from 'react';
import { ChoiceBar } from '../../../parts/choice-bar.tsx';
import { RevokedIssuers } from '../../certificates/revoked-issuers.tsx';
import type { OwnPageProps } from '../own-pages.ts';
import { MountSettings } from '../settings/mount-settings.tsx';
import { Authorities } from './authorities.tsx';
import { GivenOut } from './given-out.tsx';
import { IssueCertificate } from './issue-certificate.tsx';
import { SignCsr } from './sign-csr.tsx';

const WAYS = ['Generate a key', 'Sign a CSR'] as const;

/** The first form stays mounted: a private key that is shown only once must survive a switch. */
function NewCertificate({ mount }: { readonly mount: string }): ReactElement {
  const [way, setWay] = useState<(typeof WAYS)[number]>('Generate a key');
  return (
    <section>
      <h2>New certificate</h2>
      <div className="bar">
        <ChoiceBar label="Source of the key" choices={WAYS} chosen={way} choose={setWay} />
      </div>
      <div hidden={way !== 'Generate a key'}>
        <IssueCertificate mount={mount} />
      </div>
      {way === 'Sign a CSR' && <SignCsr mount={mount} />}
    </section>
  );
}

/** An authority: whom it certifies, and which certificates it takes back. */
export const Pki = ({ mount }: OwnPageProps): ReactElement => (
  <>
    <RevokedIssuers mount={mount} />
    <Authorities mount={mount} />
    <MountSettings mount={mount} type="pki" only="roles/" />
    <NewCertificate mount={mount} />
    <GivenOut mount={mount} />
    <MountSettings mount={mount} type="pki" only="config/urls" />
  </>
);
