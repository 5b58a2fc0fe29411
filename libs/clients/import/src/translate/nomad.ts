import { leasesOf } from './leases.ts';
import { apiPath } from './mount.ts';
import type { MountTranslator } from './mount.ts';
import { stepsOf } from './plain-settings.ts';
import type { Kind } from './plain-settings.ts';

const KINDS: readonly Kind[] = [
  { what: 'settings', from: 'config/lease', to: 'config/lease', durations: ['ttl', 'max_ttl'] },
  { what: 'roles', from: 'role/', to: 'role/' },
];

export const nomad: MountTranslator = {
  table: 'mounts',
  types: ['nomad'],
  async *translate(entries, mount, _, server) {
    const base = apiPath(mount);
    const access = await entries.json<Readonly<Record<string, unknown>>>('config/access');
    // Writing a configuration without a token bootstraps Nomad's ACL system.
    if (access?.token && access.address) yield { what: 'settings', path: `${base}config/access`, body: access };
    else if (access)
      yield {
        left: 'the Nomad connection',
        why: "it has no address or no token, and Coffer does not read Nomad's environment variables",
        remedy: `Write ${base}config/access with an address and a token.`,
      };
    for (const kind of KINDS) yield* stepsOf(entries, base, kind);
    yield* leasesOf(mount, server, ({ secret_type: type, accessor_id: accessorId }) =>
      type === 'token' ? { type, internal: { accessorId } } : undefined,
    );
  },
};
