import type { ReactElement } from 'react';
import { useQuery } from '@tanstack/react-query';
import { HIDES_FOLDER } from '@coffer/secret-files';
import { readFolder } from '../../secrets/folders.ts';
import type { Place } from '../../secrets/store.ts';

/** Warns before a secret is written at the path of a folder. */
export function HiddenFolder({ mount, path }: Place): ReactElement | null {
  const { data } = useQuery({
    queryKey: ['listed', mount.path, 'hidden-folder', path],
    queryFn: ({ client }) => readFolder(client, mount, `${path}/`),
  });
  return data?.names.length ? <p className="reference-warning">{HIDES_FOLDER}</p> : null;
}
