import type { ReactElement, ReactNode } from 'react';
import { Link } from '@tanstack/react-router';
import { namespace } from '../api/namespace.ts';
import { Icon } from './icon.tsx';

/** The links above a page, starting with its namespace. */
export const Breadcrumb = ({ children }: { readonly children?: ReactNode }): ReactElement => (
  <nav className="crumbs" aria-label="Breadcrumb">
    <Link to="/" className="row" title="Namespace" activeOptions={{ exact: true }}>
      <Icon name="namespaces" />
      {namespace() || 'root'}
    </Link>
    <Icon name="right" />
    {children}
  </nav>
);
