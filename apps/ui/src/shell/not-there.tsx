import type { ReactElement } from 'react';
import { Link } from '@tanstack/react-router';
import { PageHead } from '../parts/page-head.tsx';

export const NotThere = (): ReactElement => (
  <>
    <PageHead title="Page not found" />
    <p className="read">
      There is no page at this URL. <Link to="/">Go to the overview</Link>.
    </p>
  </>
);
