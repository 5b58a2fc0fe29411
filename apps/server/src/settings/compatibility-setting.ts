import { COMPATIBILITY_VALUES, ConfigError } from '@coffer/config';
import type { ServerSettings } from './settings.ts';

/** `COFFER_COMPATIBILITY`, which overrides the configuration files. @throws ConfigError */
export function compatibilityFrom(env: Readonly<Record<string, string | undefined>>): ServerSettings['compatibility'] {
  const text = env.COFFER_COMPATIBILITY;
  if (!text) return undefined;
  const value = COMPATIBILITY_VALUES.find((known) => known === text.toLowerCase());
  if (value) return value;
  throw new ConfigError('COFFER_COMPATIBILITY', undefined, `expected one of ${COMPATIBILITY_VALUES.join(', ')}`);
}

/** Returns the setting that is in effect. @throws ConfigError */
export const effectiveCompatibility = (
  config: Pick<ServerSettings, 'compatibility'>,
  env: Readonly<Record<string, string | undefined>>,
): ServerSettings['compatibility'] => compatibilityFrom(env) ?? config.compatibility;

/** @throws ConfigError for a setting with which the node would stay sealed */
export function checkCompatibility(
  config: Pick<ServerSettings, 'compatibility'>,
  env: Readonly<Record<string, string | undefined>>,
): void {
  if (effectiveCompatibility(config, env) !== '0.3') return;
  throw new ConfigError(
    'compatibility',
    undefined,
    'with "0.3", the node stays sealed: see the changelog, and set "none"',
  );
}
