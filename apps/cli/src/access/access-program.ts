/* Runs a program with temporary access, as `coffer run` would. */
import { ApiClient } from '@coffer/api-client';
import { environmentPath, request } from '@coffer/projects';
import type { Project, SendRequest } from '@coffer/projects';
import { isWithin } from '@coffer/secret-files';
import type { CommandContext } from '../command.ts';
import { variableSources } from '../run/run-options.ts';
import type { RunOptions } from '../run/run-options.ts';

/** Another project's file may have an environment of the same name. */
function isInProjectFile({ project: file }: CommandContext, project: Project, environment: string): boolean {
  const paths = file?.environments.get(environment)?.paths;
  if (!paths) return false;
  return paths.length === 0 || paths.some((path) => isWithin(path, project.mount + project.name));
}

/** Takes the environment from the project file, or else all its secrets. @throws UsageError, ProjectError */
export async function programOptions(
  context: CommandContext,
  send: SendRequest,
  project: Project,
  environment: string,
): Promise<RunOptions> {
  if (isInProjectFile(context, project, environment))
    return { ...variableSources(context, [], true), watchIntervalMs: undefined };
  // An environment may have only credentials, and the read of a missing secret would waste the approval.
  const folder = `${project.mount}metadata/${project.name}`;
  const names = (await request<{ keys: string[] }>(send, { method: 'LIST', path: folder })).data?.keys ?? [];
  const hasSecrets = names.includes(environment) || names.includes(`${environment}/`);
  const sources = variableSources(context, hasSecrets ? [environmentPath(project, environment)] : [], false);
  return { ...sources, isRecursive: sources.isRecursive ?? true, watchIntervalMs: undefined };
}

/** The context in which the program's secrets are read, and with whose environment it starts. */
export function contextWithToken(context: CommandContext, token: string, args: readonly string[]): CommandContext {
  const client = new ApiClient({ ...context.probe.settings, token });
  const { address, namespace } = client.settings;
  const env = { ...context.env };
  for (const [name, value] of Object.entries({ TOKEN: token, ADDR: address, NAMESPACE: namespace })) {
    if (!value) continue;
    env[`VAULT_${name}`] = value;
    // This spelling takes priority, so it must not keep the login's token.
    if (env[`COFFER_${name}`]) env[`COFFER_${name}`] = value;
  }
  return { ...context, client, probe: client, env, args };
}
