import { resolve } from 'node:path';
import type { ServerConfig } from '@coffer/config';
import type { PluginSettings } from '@coffer/core-api';

type PluginConfig = Pick<ServerConfig, 'pluginDirectory' | 'pluginTmpdir' | 'pluginFileUid' | 'pluginFileMode'>;

/** @param checksFiles `VAULT_ENABLE_FILE_PERMISSIONS_CHECK`; an owner or a mode in the configuration implies it */
export function pluginSettings(config: PluginConfig, checksFiles: boolean): PluginSettings {
  const { pluginDirectory, pluginTmpdir, pluginFileUid: uid, pluginFileMode: mode } = config;
  return {
    directory: pluginDirectory ? resolve(pluginDirectory) : undefined,
    temporaryDirectory: pluginTmpdir ? resolve(pluginTmpdir) : undefined,
    fileCheck: checksFiles || uid !== undefined || mode !== undefined ? { uid, mode } : undefined,
  };
}
