import { leasesOf } from './leases.ts';
import { apiPath } from './mount.ts';
import type { MountTranslator } from './mount.ts';
import { stepsOf } from './plain-settings.ts';
import type { Kind } from './plain-settings.ts';

const KINDS: readonly Kind[] = [
  {
    what: 'connections',
    from: 'config/connection',
    to: 'config/connection',
    added: { verify_connection: false },
    seen: 'never',
  },
  { what: 'settings', from: 'config/lease', to: 'config/lease', durations: ['ttl', 'max_ttl'] },
  { what: 'roles', from: 'role/', to: 'roles/', inJson: ['vhosts', 'vhost_topics'] },
];

export const rabbitmq: MountTranslator = {
  table: 'mounts',
  types: ['rabbitmq'],
  async *translate(entries, mount, _, server) {
    for (const kind of KINDS) yield* stepsOf(entries, apiPath(mount), kind);
    yield* leasesOf(mount, server, ({ secret_type: type, username }) =>
      type === 'creds' ? { type, internal: { username } } : undefined,
    );
  },
};
