import type { Step } from './found.ts';
import { numberOf, secondsOf, tokenTypeOf } from '../go-values.ts';
import type { OldMount } from './mount.ts';

/** The type as it is called here. */
export const typeOf = ({ type }: OldMount): string => (type === 'generic' ? 'kv' : type);

/** Makes the mount with all its settings, and with the accessor that policies and aliases name. */
export function makeMount(mount: OldMount): Step {
  const { table, path, accessor, description, options, local, seal_wrap } = mount;
  return {
    what: 'mount',
    seen: 'twice',
    path: `sys/${table}/${path.replace(/\/$/, '')}`,
    body: { type: typeOf(mount), description, options, local, seal_wrap, accessor, config: tuningOf(mount) },
  };
}

/** What is left out has the system's default. */
function tuningOf({ table, config }: OldMount): Readonly<Record<string, unknown>> {
  const {
    default_lease_ttl: ttl,
    max_lease_ttl: maxTtl,
    token_type: type,
    user_lockout_config: sent,
    ...rest
  } = config;
  const lockout = sent as Readonly<Record<string, unknown>> | undefined;
  return {
    ...rest,
    default_lease_ttl: secondsOf(ttl),
    max_lease_ttl: secondsOf(maxTtl),
    ...(table === 'auth' ? { token_type: tokenTypeOf(type) } : {}),
    ...(lockout
      ? {
          user_lockout_config: {
            lockout_threshold: numberOf(lockout.lockout_threshold),
            lockout_duration: secondsOf(lockout.lockout_duration),
            lockout_counter_reset_duration: secondsOf(lockout.lockout_counter_reset),
            lockout_disable: lockout.disable_lockout ?? false,
          },
        }
      : {}),
  };
}
