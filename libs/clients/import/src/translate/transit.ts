import { unlessSet } from './found.ts';
import { apiPath } from './mount.ts';
import type { MountTranslator } from './mount.ts';

/** A key and its archive, side by side, are what a backup holds: they are restored, exportable or not. */
export const transit: MountTranslator = {
  table: 'mounts',
  types: ['transit'],
  async *translate(entries, mount) {
    for await (const [name, policy] of entries.each<unknown>('policy/')) {
      const archived = (await entries.json(`archive/${name}`)) ?? { keys: [] };
      const backup = JSON.stringify({ policy, archived_keys: archived });
      yield {
        what: 'keys with all versions',
        path: `${apiPath(mount)}restore/${name}`,
        body: { backup: Buffer.from(backup).toString('base64') },
        seen: { path: `${apiPath(mount)}keys/${name}` },
      };
    }
    const config = await entries.json<{ readonly disable_upsert?: boolean }>('config/keys');
    if (config) yield { what: 'settings', path: `${apiPath(mount)}config/keys`, body: config, seen: unlessSet };
  },
  unneeded: () => ({
    'import/': 'the key that wraps imported keys is made anew',
    'config/cache': 'caches have no size to set',
  }),
};
