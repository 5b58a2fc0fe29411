import { statSync } from 'node:fs';
import { dirname, resolve } from 'node:path';
import type { ReservedFolder } from '@coffer/sdk';
import { thisProgram } from '../process/installation.ts';
import type { ServerSettings, StorageSettings } from './settings.ts';

/**
 * Anywhere. The usual places are named besides: only the directories below a named one are judged by their names, and
 * these may be links to any.
 */
const ANYWHERE: readonly string[] = ['/', '/var/log', '/vault/logs', '/vault/audit'];

/** The Debian package runs one of several copies, which share their files with the installed one. */
const PROGRAMS = thisProgram.directory.replace(/(?<=\/coffer)\/builds\/[^/]+$/, '');

interface OwnPlaces {
  readonly storage: StorageSettings;
  /** Files and directories, as `-config` names them. */
  readonly configPaths?: readonly string[];
  readonly pluginDirectory?: string | undefined;
  /** `audit_log_folders`. */
  readonly auditLogFolders?: readonly string[] | undefined;
}

/** Where the files of audit devices may lie, and where not. */
export function auditPlaces({
  storage,
  configPaths = [],
  pluginDirectory,
  auditLogFolders,
}: OwnPlaces): Pick<ServerSettings, 'auditLogFolders' | 'reservedFolders'> {
  const reserved: ReservedFolder[] = [
    { path: PROGRAMS, purpose: 'program' },
    { path: dirname(process.execPath), purpose: 'program', isShallow: true },
    ...configPaths.flatMap((path) => configurationFolder(resolve(path), auditLogFolders ?? [])),
  ];
  if (storage.kind === 'raft') reserved.push({ path: resolve(storage.path), purpose: 'data' });
  if (pluginDirectory) reserved.push({ path: resolve(pluginDirectory), purpose: 'plugin' });
  return { auditLogFolders: auditLogFolders ?? ANYWHERE, reservedFolders: reserved };
}

/**
 * A single file may lie in a directory with other uses, such as `/opt/vault`: those below it stay free, and so does the
 * directory itself where the operator names it for audit logs.
 */
function configurationFolder(path: string, logFolders: readonly string[]): readonly ReservedFolder[] {
  if (statSync(path).isDirectory()) return [{ path, purpose: 'configuration' }];
  const isForLogs = logFolders.some((folder) => resolve(folder) === dirname(path));
  return isForLogs ? [] : [{ path: dirname(path), purpose: 'configuration', isShallow: true }];
}
