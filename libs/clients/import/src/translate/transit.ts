import type { Entries } from './entries.ts';
import { unlessSet } from './found.ts';
import type { Found } from './found.ts';
import { apiPath } from './mount.ts';
import type { MountTranslator } from './mount.ts';

const WRAPPING_KEY = 'import/wrapping-key';

/** Settings by storage key, with their path. */
const SETTINGS = { 'config/keys': 'config/keys', 'config/cache': 'cache-config' };

export const transit: MountTranslator = {
  table: 'mounts',
  types: ['transit'],
  async *translate(entries, mount) {
    const base = apiPath(mount);
    for await (const [name, policy] of entries.each<unknown>('policy/')) {
      const body = { backup: await backupOf(entries, name, policy) };
      yield name === WRAPPING_KEY
        ? { what: 'wrapping key', path: base + WRAPPING_KEY, body, seen: 'twice', remove: [] }
        : keyStep(base, name, body);
    }
    for (const [key, path] of Object.entries(SETTINGS)) {
      const body = await entries.json<Readonly<Record<string, unknown>>>(key);
      if (body) yield { what: 'settings', path: base + path, body, seen: unlessSet, remove: [] };
    }
  },
};

/** A backup is a key with its archive. It can be restored whether or not the key is exportable. */
async function backupOf(entries: Entries, name: string, policy: unknown): Promise<string> {
  const archived = (await entries.json(`archive/${name}`)) ?? { keys: [] };
  return Buffer.from(JSON.stringify({ policy, archived_keys: archived })).toString('base64');
}

function keyStep(base: string, name: string, body: { readonly backup: string }): Found {
  const [path, key] = [`${base}restore/${name}`, `${base}keys/${name}`];
  return {
    what: 'keys with all versions',
    path,
    body,
    seen: { path: key },
    replace: [{ path, body: { ...body, force: true } }],
    remove: [
      { path: `${key}/config`, body: { deletion_allowed: true } },
      { method: 'DELETE', path: key },
    ],
  };
}
