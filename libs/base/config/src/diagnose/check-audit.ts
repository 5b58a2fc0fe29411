import { accessSync, constants, statSync } from 'node:fs';
import { codeOf } from '../error-code.ts';
import { ok, warn } from './finding.ts';
import type { Finding } from './finding.ts';

const NAME = 'Check Audit Log Folders';

/** The folders of `audit_log_folders`. Without the setting there is nothing to check. */
export function checkAuditFolders(configured: readonly string[] | undefined): readonly Finding[] {
  if (configured?.length === 0)
    return [warn(NAME, 'audit_log_folders is empty: no file can take the audit log', 'Name a folder for it.')];
  return (configured ?? []).map((folder) => {
    const trouble = troubleWith(folder);
    if (trouble === undefined) return ok(NAME, `${folder} can be written`);
    return warn(
      NAME,
      `${folder} cannot take an audit log: ${trouble}`,
      'Make it, for the user that the server runs as.',
    );
  });
}

function troubleWith(folder: string): string | undefined {
  try {
    if (!statSync(folder).isDirectory()) return 'it is no folder';
    accessSync(folder, constants.W_OK | constants.X_OK);
    return undefined;
  } catch (error) {
    return codeOf(error);
  }
}
