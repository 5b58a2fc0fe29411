import type { ReactElement } from 'react';
import { useQuery } from '@tanstack/react-query';
import { readFolder } from '../../secrets/folders.ts';
import type { Place } from '../../secrets/store.ts';

/** Warns before a secret is created at the path of a folder. */
export function HiddenFolder({ mount, path }: Place): ReactElement | null {
  const { data } = useQuery({
    queryKey: ['listed', mount.path, 'hidden-folder', path],
    queryFn: ({ client }) => readFolder(client, mount, `${path}/`),
  });
  if (!data?.names.length) return null;
  return (
    <p className="reference-warning">
      {mount.path + path} is also a folder. Without <code>-recursive</code>, <code>coffer run</code> will then read only
      this secret, and none of those below it.
    </p>
  );
}
