import { whenReady } from '@coffer/kernel';
import { badRequest } from '@coffer/sdk';
import type { Draftable } from '@coffer/sdk';
import { refuseFolder } from '../refuse-folder.ts';
import { entryRecords } from './entry-records.ts';

/** Writes a secret in the place of the former one. */
export const draft: Draftable<{ readonly path: string }> = {
  module: import.meta.url,
  reads: () => [],
  handler: ({ mount }, { path }, { view, request }) => {
    refuseFolder(path);
    if (Object.keys(request.data).length === 0) throw badRequest('missing data fields');
    entryRecords.put(view, path, request.data);
    const told = mount.events.send(view, { type: 'kv-v1/write', path, dataPath: path, modified: true });
    return whenReady(told, () => undefined);
  },
};
