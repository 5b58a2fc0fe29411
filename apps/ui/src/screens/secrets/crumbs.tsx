import type { ReactElement } from 'react';
import { Link } from '@tanstack/react-router';
import { Breadcrumb } from '../../parts/breadcrumb.tsx';
import { Icon } from '../../parts/icon.tsx';

/** The search parameters of `/secrets` for a folder. @param folder with its mount and a trailing slash */
export const folderSearch = (folder: string): { readonly folder: string } => ({ folder });

/** Links to a mount and to each folder above a secret. @param path within the mount */
export function Crumbs({ mount, path }: { readonly mount: string; readonly path: string }): ReactElement {
  const names = [mount.slice(0, -1), ...path.split('/').slice(0, -1)];
  return (
    <Breadcrumb>
      <Link to="/secrets" activeOptions={{ exact: true }}>
        Secrets
      </Link>
      {names.map((name, at) => (
        <span key={at} className="row">
          <Icon name="right" />
          <Link to="/secrets" search={folderSearch(`${names.slice(0, at + 1).join('/')}/`)}>
            {name}
          </Link>
        </span>
      ))}
    </Breadcrumb>
  );
}
