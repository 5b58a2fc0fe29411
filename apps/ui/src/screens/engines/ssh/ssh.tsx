import type { ReactElement } from 'react';
import type { OwnPageProps } from '../own-pages.ts';
import { MountSettings } from '../settings/mount-settings.tsx';
import { Authority } from './authority.tsx';
import { SignKey } from './sign-key.tsx';

/** Certificates for keys, which hosts trust. */
export const Ssh = ({ mount }: OwnPageProps): ReactElement => (
  <>
    <SignKey mount={mount} />
    <Authority mount={mount} />
    <MountSettings mount={mount} type="ssh" />
  </>
);
