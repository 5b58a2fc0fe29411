import type { ReactElement } from 'react';
import { copiesOf } from '../../../api/copies.ts';
import { CopyAs } from '../../../parts/copy-as.tsx';
import type { OwnPageProps } from '../own-pages.ts';
import { MountSettings } from '../settings/mount-settings.tsx';
import { Authorities } from './authorities.tsx';
import { GivenOut } from './given-out.tsx';
import { IssueCertificate } from './issue-certificate.tsx';

/** An authority: whom it certifies, and which certificates it takes back. */
export const Pki = ({ mount }: OwnPageProps): ReactElement => (
  <>
    <Authorities mount={mount} />
    <MountSettings mount={mount} type="pki" only="roles/" />
    <IssueCertificate mount={mount} />
    <GivenOut mount={mount} />
    <MountSettings mount={mount} type="pki" only="config/urls" />
    <CopyAs forms={copiesOf({ path: `${mount}issuers`, does: 'list' })} />
  </>
);
