import type { ClientSettings } from '@coffer/api-client';
import type { Command } from './command.ts';
import type { FlagValues } from './flags.ts';
import { clientSettings, fromEnvironment } from './http-flags.ts';
import type { Environment } from './http-flags.ts';
import { findProjectFile } from './project/find-project.ts';
import type { ActiveProject } from './project/project-connection.ts';
import { lazyTokenHelper } from './token-helper.ts';
import type { TokenHelper } from './token-helper.ts';

/** The server that a command talks to, and its token. */
export interface Connection {
  readonly settings: ClientSettings;
  /** Where a login to that server is kept. @throws SetupError */
  readonly helper: () => Promise<TokenHelper>;
  readonly project?: ActiveProject;
  readonly warning?: string | undefined;
}

export type ConnectionOptions = Pick<Command, 'withoutStoredToken' | 'withoutProject' | 'asksForApproval'>;

/** From flags, the environment and the project file, in that order. It never prompts. @throws SetupError */
export async function connectionOf(
  flags: FlagValues,
  env: Environment,
  options: ConnectionOptions = {},
): Promise<Connection> {
  const file = options.withoutProject ? undefined : findProjectFile(env);
  if (file !== undefined)
    return (await import('./project/project-connection.ts')).projectConnection(file, flags, env, options);
  const helper = lazyTokenHelper(env);
  const token = fromEnvironment(env, 'TOKEN') ?? (options.withoutStoredToken ? undefined : (await helper()).get());
  return { settings: clientSettings(flags, env, token), helper };
}
