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
