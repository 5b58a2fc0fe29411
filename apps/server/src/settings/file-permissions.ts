import { statSync } from 'node:fs';
import { ConfigError, filesOf } from '@coffer/config';
import { isWindows } from '@coffer/kernel';

const WRITABLE_BY_OTHERS = 0o022;

/**
 * `VAULT_ENABLE_FILE_PERMISSIONS_CHECK`: nobody but the server's user may change its configuration.
 *
 * @throws ConfigError for a file or directory of another user, or one that others may write
 */
export function checkFilePermissions(configPaths: readonly string[]): void {
  for (const path of configPaths.flatMap((one) => [...filesOf(one), one])) {
    const { uid, mode } = statSync(path);
    const reject = (expected: string): ConfigError =>
      new ConfigError(path, undefined, `the file permissions check is enabled: expected ${expected}`);
    if (isWindows) throw reject('file owners and modes, which Windows does not have');
    if (uid !== process.getuid?.()) throw reject(`the server's user as its owner, not ${String(uid)}`);
    if (mode & WRITABLE_BY_OTHERS) throw reject('no write permission for group or others');
  }
}
