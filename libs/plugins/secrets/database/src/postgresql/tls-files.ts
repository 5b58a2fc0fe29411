import { constants } from 'node:fs';
import { open } from 'node:fs/promises';
import type { ConnectionSettings } from '../driver/database-driver.ts';
import { wrongUrl } from './connection-string.ts';
import type { ConnectionTarget } from './connection-target.ts';

/** Several times the size of a system's CA bundle. */
const FILE_BYTES_MAX = 1024 * 1024;

/**
 * The settings with the contents of the files that the connection string names; fields such as `tls_ca` go first. The
 * files are read for each new session, so renewed certificates take effect.
 *
 * @throws DatabaseFailure `settings`
 */
export async function withTlsFiles(
  settings: ConnectionSettings,
  { tlsFiles: { sslrootcert, sslcert, sslkey } }: ConnectionTarget,
): Promise<ConnectionSettings> {
  return {
    ...settings,
    tlsCa: settings.tlsCa || (sslrootcert === 'system' ? '' : await pemAt('sslrootcert', sslrootcert, 'CERTIFICATE')),
    tlsCertificate: settings.tlsCertificate || (await pemAt('sslcert', sslcert, 'CERTIFICATE')),
    privateKey: settings.privateKey || (await pemAt('sslkey', sslkey, 'PRIVATE KEY')),
  };
}

/** One error for every cause: it must not tell which files exist, or what they hold. */
async function pemAt(parameter: string, path: string, label: string): Promise<string> {
  if (path === '') return '';
  const text = await regularFileText(path);
  if (text?.includes(`${label}-----`)) return text;
  throw wrongUrl(`${parameter}: expected a readable PEM file of at most 1 MiB with a ${label.toLowerCase()}`);
}

/** Undefined for anything else: reading a device or a pipe might never end. */
async function regularFileText(path: string): Promise<string | undefined> {
  const file = await open(path, constants.O_RDONLY | constants.O_NONBLOCK | constants.O_NOCTTY).catch(() => undefined);
  if (!file) return undefined;
  try {
    const stats = await file.stat();
    // Files of /proc claim to be empty, and some of them block.
    if (!stats.isFile() || stats.size === 0 || stats.size > FILE_BYTES_MAX) return undefined;
    return await file.readFile('utf8').catch(() => undefined);
  } finally {
    await file.close();
  }
}
