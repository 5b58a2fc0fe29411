import { textOf } from '../setting.ts';
import type { ObjectKind, Values } from './object-kind.ts';

/** The defaults of a KV version 2 mount. */
export const KV_SETTINGS: ObjectKind = {
  path: 'config',
  title: 'KV settings',
  noun: 'KV settings',
  groups: { Versions: ['max_versions', 'delete_version_after', 'cas_required', 'metadata_cas_required'] },
  labels: { cas_required: 'Require check-and-set', metadata_cas_required: 'Require check-and-set for metadata' },
  resend: [],
  note: 'Versions beyond the maximum are destroyed at the next write of each secret.',
};

const TTLS = ['default_lease_ttl', 'max_lease_ttl'];

/** A read has TTLs in seconds, and the lockout settings under other names than a write. */
const flatten = (read: Values): Values => ({
  ...read,
  ...Object.fromEntries(TTLS.map((name) => [name, textOf({ format: 'duration' }, read[name])])),
  ...('user_lockout_threshold' in read && {
    user_lockout_config: {
      lockout_threshold: read.user_lockout_threshold,
      lockout_duration: read.user_lockout_duration,
      lockout_counter_reset_duration: read.user_lockout_counter_reset_duration,
      lockout_disable: read.user_lockout_disable,
    },
  }),
});

/**
 * The settings of a mount, as an object of `sys/`.
 *
 * @param prefix '' for `sys/auth/…/tune`, which needs `sudo`
 */
export function tuningOf(mount: string, prefix: 'mounts/' | ''): ObjectKind {
  const isAuth = mount.startsWith('auth/');
  const hasLogin = isAuth && mount !== 'auth/token/';
  return {
    path: `${prefix}${mount}tune`,
    template: `${prefix}${isAuth ? 'auth/' : ''}{path}/tune`,
    title: 'Mount settings',
    noun: 'mount settings',
    groups: { General: ['description', ...TTLS], Login: hasLogin ? ['listing_visibility', 'token_type'] : [] },
    required: TTLS,
    choices: {
      listing_visibility: ['hidden', 'unauth'],
      token_type: ['default-service', 'default-batch', 'service', 'batch'],
    },
    // `options` can start an irreversible KV upgrade, which is no setting.
    omit: ['options', 'tainted', 'force_no_cache', ...(hasLogin ? [] : ['token_type', 'user_lockout_config'])],
    resend: [],
    flatten,
  };
}
