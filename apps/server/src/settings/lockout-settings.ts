import { ConfigError } from '@coffer/config';
import type { ServerConfig } from '@coffer/config';
import { parseTruth } from '@coffer/kernel';
import type { ServerSettings } from './settings.ts';

/** How users are locked out, by the files and the environment. @throws ConfigError */
export function lockoutSettings(
  byType: ServerConfig['userLockout'],
  env: Readonly<Record<string, string | undefined>>,
): NonNullable<ServerSettings['userLockout']> {
  const ofFiles = byType ? { byType } : {};
  const name = env.COFFER_DISABLE_USER_LOCKOUT ? 'COFFER_DISABLE_USER_LOCKOUT' : 'VAULT_DISABLE_USER_LOCKOUT';
  const text = env[name];
  if (!text) return ofFiles;
  const disabled = parseTruth(text);
  if (disabled === undefined) throw new ConfigError(name, undefined, 'expected true or false');
  return { ...ofFiles, disabled };
}
