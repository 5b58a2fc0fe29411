import { inspectFolder, type FolderVerdict, verifyFolder } from '@coffer/cluster';
import { ConfigError } from '@coffer/config';
import type { Finding, ServerConfig } from '@coffer/config';
import { StorageError } from '@coffer/storage';
import { storageSettings } from '../settings/load-settings.ts';
import type { StorageSettings } from '../settings/settings.ts';
import { refuseDataOfVault } from '../storage/data-of-vault.ts';
import { PROGRAM, checkVersion } from '../storage/version-guard.ts';

const NAME = 'Check Storage Contents';
const DATA_NAME = 'Check Storage Integrity';

const VERDICTS: Readonly<Record<FolderVerdict, Pick<Finding, 'status' | 'message'>>> = {
  verified: { status: 'ok', message: 'all files and records match their checksums' },
  empty: { status: 'ok', message: 'there is no data yet' },
  'no-digest': { status: 'ok', message: 'all files match their checksums; no digest is stored' },
  'in-use': { status: 'ok', message: 'skipped, because a server is running: use "coffer operator raft verify"' },
  'unknown-end': {
    status: 'warn',
    message: 'the latest writes may be missing: the file SYNCED is lost or out of date',
  },
};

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
    const canStart = `node ${settings.nodeId} can start with ${settings.path}`;
    return [{ name: NAME, status: 'ok', message: canStart }, await dataFinding(settings.path)];
  } catch (error) {
    const { code } = error as NodeJS.ErrnoException;
    if (!(error instanceof StorageError) && code === undefined) throw error;
    const message = error instanceof StorageError ? error.message : `it cannot be read: ${String(code)}`;
    const advice = 'The server cannot start with this directory: fix the problem above, or correct path and node_id.';
    return [{ name: NAME, status: 'fail', message: `${settings.path}: ${message}`, advice }];
  }
}

/** @throws StorageError `corrupt` */
async function dataFinding(path: string): Promise<Finding> {
  try {
    return { name: DATA_NAME, ...VERDICTS[await verifyFolder(path)] };
  } catch (error) {
    const { code, message } = error as NodeJS.ErrnoException;
    if (code === undefined || code === 'corrupt') throw error;
    const advice = 'The check reads the storage directory, and needs a writable TMPDIR.';
    return { name: DATA_NAME, status: 'warn', message: `the data could not be verified: ${message}`, advice };
  }
}
