import { leasesOf } from './leases.ts';
import type { SecretOf } from './leases.ts';
import { apiPath } from './mount.ts';
import type { MountTranslator } from './mount.ts';
import { stepsOf } from './plain-settings.ts';
import type { Kind } from './plain-settings.ts';

const ROLES: Kind = {
  what: 'roles',
  from: 'policy/',
  to: 'roles/',
  renamed: { policies: 'consul_policies', lease: 'ttl' },
  durations: ['lease', 'max_ttl'],
};

/** An empty scheme means plaintext in Vault, and Coffer needs that to be stated. */
const withScheme = (access: Readonly<Record<string, unknown>>): Readonly<Record<string, unknown>> =>
  access.scheme === '' ? { ...access, scheme: 'http' } : access;

export const consul: MountTranslator = {
  table: 'mounts',
  types: ['consul'],
  async *translate(entries, mount, _, server) {
    const base = apiPath(mount);
    const access = await entries.json<Readonly<Record<string, unknown>>>('config/access');
    // Writing a configuration without a token bootstraps Consul's ACL system.
    if (access?.token) yield { what: 'settings', path: `${base}config/access`, body: withScheme(access) };
    else if (access)
      yield {
        left: 'the Consul connection',
        why: 'it has no token, so Coffer cannot create or revoke Consul tokens',
        remedy: `Write ${base}config/access with a token.`,
      };
    yield* stepsOf(entries, base, ROLES);
    yield* leasesOf(mount, server, secretOf);
  },
};

/** Tokens without a version are of the legacy ACL system, which Consul 1.11 removed. */
const secretOf: SecretOf = ({ version, token: accessor, role }, { data }) =>
  version === 'token'
    ? {
        type: 'token',
        internal: { accessor, role, consulNamespace: data?.consul_namespace ?? '', partition: data?.partition ?? '' },
      }
    : undefined;
