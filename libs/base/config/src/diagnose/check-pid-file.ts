import { accessSync, constants } from 'node:fs';
import { dirname } from 'node:path';
import { codeOf } from '../error-code.ts';
import { fail, ok } from './finding.ts';
import type { Finding } from './finding.ts';

const NAME = 'Check PID File';

/** Whether `pid_file` can be written: the server ends where it cannot. */
export function checkPidFile(path: string | undefined): readonly Finding[] {
  if (path === undefined) return [];
  const folder = dirname(path);
  try {
    accessSync(folder, constants.W_OK | constants.X_OK);
    return [ok(NAME, `${path} is writable`)];
  } catch (error) {
    return [
      fail(
        NAME,
        `${path} cannot be written: ${codeOf(error)}`,
        `Create ${folder}, and make it writable for the server’s user.`,
      ),
    ];
  }
}
