import type { ReactElement } from 'react';
import { Icon, StakeMark } from '../../parts/icon.tsx';
import type { Environment } from '../../secrets/environments.ts';

/** The heading of a column, or the text of a tab. */
export const EnvironmentName = ({ folder, name, stake, isProtected }: Environment): ReactElement => (
  <>
    {isProtected ? <Icon name="lock" label="Protected:" /> : folder !== '' && <StakeMark stake={stake} />}
    {name}
  </>
);
