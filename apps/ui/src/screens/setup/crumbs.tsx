import type { ReactElement } from 'react';
import { Link } from '@tanstack/react-router';
import { Breadcrumb } from '../../parts/breadcrumb.tsx';
import { Icon } from '../../parts/icon.tsx';

/** The way back to the list of mounts, and to one mount. */
export const Crumbs = ({ mount }: { readonly mount?: string }): ReactElement => (
  <Breadcrumb>
    <Link to="/engines">Engines and auth methods</Link>
    <Icon name="right" />
    {mount !== undefined && (
      <>
        <Link to="/engine/$" params={{ _splat: mount }}>
          {mount}
        </Link>
        <Icon name="right" />
      </>
    )}
  </Breadcrumb>
);
