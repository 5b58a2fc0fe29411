import { inspectFolder } from '@coffer/cluster';
import { ConfigError } from '@coffer/config';
import type { Finding, ServerConfig } from '@coffer/config';
import { StorageError } from '@coffer/storage';
import { storageSettings } from '../settings/load-settings.ts';
import type { StorageSettings } from '../settings/settings.ts';
import { refuseDataOfVault } from '../storage/data-of-vault.ts';
import { PROGRAM, checkVersion } from '../storage/version-guard.ts';

const NAME = 'Check Storage Contents';

/**
 * What in the storage folder would keep this server from starting: data of another node or a later program, damage, a
 * `raft/peers.json` that does not fit. Nothing is changed, and a server that runs on the folder is not disturbed.
 */
export async function folderFindings(
  config: Pick<ServerConfig, 'storage' | 'haStorage'>,
  env: Readonly<Record<string, string | undefined>>,
): Promise<readonly Finding[]> {
  if (config.storage.kind !== 'raft') return [];
  let settings: StorageSettings;
  try {
    settings = storageSettings(config, env);
  } catch (error) {
    // Loading the settings says so.
    if (error instanceof ConfigError) return [];
    throw error;
  }
  if (settings.kind !== 'raft') return [];
  try {
    refuseDataOfVault(settings.path);
    await checkVersion(settings.path, PROGRAM);
    await inspectFolder(settings);
    return [{ name: NAME, status: 'ok', message: `node ${settings.nodeId} can start with ${settings.path}` }];
  } catch (error) {
    const { code } = error as NodeJS.ErrnoException;
    if (!(error instanceof StorageError) && code === undefined) throw error;
    const message = error instanceof StorageError ? error.message : `it cannot be read: ${String(code)}`;
    const advice = 'The server cannot start with this directory: fix the problem above, or correct path and node_id.';
    return [{ name: NAME, status: 'fail', message: `${settings.path}: ${message}`, advice }];
  }
}
