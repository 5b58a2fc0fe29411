import { accessSync, constants, statSync } from 'node:fs';
import { codeOf } from '../error-code.ts';
import { ok, warn } from './finding.ts';
import type { Finding } from './finding.ts';

const NAME = 'Check Audit Log Folders';

/** The folders of `audit_log_folders`. Without the setting there is nothing to check. */
export function checkAuditFolders(configured: readonly string[] | undefined): readonly Finding[] {
  if (configured?.length === 0)
    return [
      warn(NAME, 'audit_log_folders is empty: no file audit device can be enabled', 'Add a directory for audit logs.'),
    ];
  return (configured ?? []).map((folder) => {
    const trouble = troubleWith(folder);
    if (trouble === undefined) return ok(NAME, `${folder} is writable`);
    return warn(
      NAME,
      `cannot write audit logs to ${folder}: ${trouble}`,
      'Create the directory, and make it writable for the server’s user.',
    );
  });
}

function troubleWith(folder: string): string | undefined {
  try {
    if (!statSync(folder).isDirectory()) return 'not a directory';
    accessSync(folder, constants.W_OK | constants.X_OK);
    return undefined;
  } catch (error) {
    return codeOf(error);
  }
}
