import { kv1Translate } from './kv1.ts';
import { kv2Translate } from './kv2.ts';
import type { MountTranslator } from './mount.ts';

export const kv: MountTranslator = {
  table: 'mounts',
  types: ['kv'],
  translate: (entries, mount, moved, all) =>
    (mount.options?.version === '2' ? kv2Translate : kv1Translate)(entries, mount, moved, all),
  unneeded: ({ backend_aware_uuid: id = '' }) => ({
    [`${id}/policy/`]: 'keys that encrypt the names of secrets',
    [`${id}/archive/`]: 'keys that encrypt the names of secrets',
    [`${id}/upgrading`]: 'internal state of the source',
  }),
};
