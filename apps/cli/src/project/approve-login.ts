import type { CommandContext } from '../command.ts';
import { confirm } from '../commands/operator/import-confirm.ts';
import { StoreError } from '../token-helper.ts';
import type { ActiveProject } from './project-connection.ts';
import type { Project, ProjectLogin } from './project-file.ts';
import { approve, approveVariables, isApproved, unapprovedVariables } from './saved-logins.ts';

/**
 * Asks once before a project file decides where credentials go.
 *
 * @param login the file's auth method, if this login uses it
 * @throws CommandError unless the user agrees
 */
export async function approveLogin(
  context: CommandContext,
  project: ActiveProject,
  login: ProjectLogin | undefined,
): Promise<void> {
  const { file, address, namespace, addressSource } = project;
  if (addressSource === 'override' || isApproved(project, login)) return;
  if (addressSource === 'file' || namespace !== undefined || login !== undefined) {
    const target = [
      address.startsWith('http:') ? `${address} (without TLS)` : address,
      ...(namespace === undefined ? [] : [`namespace ${JSON.stringify(namespace)}`]),
      ...(login
        ? [`auth method ${JSON.stringify(login.method)} at ${JSON.stringify(login.path ?? login.method)}`]
        : []),
    ].join(', ');
    await confirm(
      context,
      `send your credentials to ${target}, which ${file} names`,
      'Send your credentials there?',
      `${file} names ${target}. You have not logged in there before.`,
    );
  }
  saveApproval(context, project, login);
}

/** Asks once before a project file lets secrets set protected variables. @throws CommandError unless the user agrees */
export async function approveAllowedVariables(context: CommandContext, project: Project): Promise<void> {
  const names = unapprovedVariables(project).map((name) => JSON.stringify(name));
  if (names.length === 0) return;
  const list = names.join(', ');
  await confirm(
    context,
    `let ${project.file} and its secrets set ${list}`,
    'Allow these variables?',
    `${project.file} allows ${list}. Whoever can change that file or its secrets could then run code as you.`,
  );
  trySaving(context, project, () => approveVariables(project));
}

export function saveApproval(context: CommandContext, project: Project, login: ProjectLogin | undefined): void {
  trySaving(context, project, () => approve(project, login));
}

/** A read-only home directory does not stop the command. */
function trySaving({ print }: CommandContext, project: Project, save: () => void): void {
  try {
    save();
  } catch (error) {
    if (!(error instanceof StoreError)) throw error;
    print.error(`WARNING! The approval of ${project.address} was not saved: ${error.message}`);
  }
}
