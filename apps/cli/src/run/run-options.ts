import type { CommandContext } from '../command.ts';
import { DryClient } from '../dry-run.ts';
import { UsageError } from '../flags.ts';
import type { Project, ProjectEnvironment } from '../project/project-file.ts';
import { unapprovedVariables } from '../project/saved-logins.ts';
import { recursiveOption } from './environment-path.ts';
import type { VariableRules } from './protected-variables.ts';

/** Where the variables come from. */
export interface VariableSources extends ProjectEnvironment, VariableRules {
  readonly resolvesReferences: boolean;
  readonly referenceScope?: Project['referenceScope'];
  readonly isRecursive?: boolean | undefined;
}

export interface RunOptions extends VariableSources {
  /** Undefined without `-watch`. */
  readonly watchIntervalMs: number | undefined;
}

const WATCH_INTERVAL_SECONDS = 5;

/** From the flags and the project file. @throws UsageError */
export function runOptions(context: CommandContext): RunOptions {
  const { flags, args, client, project, program } = context;
  if (!args[0]) throw new UsageError(`Give the command to run: ${program} run -path=secret/app -- COMMAND`);
  if (client instanceof DryClient)
    throw new UsageError('This command is not a single request. It reads as "kv get" and "read" do.');
  if (client.settings.wrapTtl) throw new UsageError('-wrap-ttl and VAULT_WRAP_TTL cannot be used with "run".');
  if (flags.has('watch-interval') && !flags.bool('watch')) throw new UsageError('-watch-interval needs -watch.');
  const seconds = flags.has('watch-interval') ? flags.seconds('watch-interval') : WATCH_INTERVAL_SECONDS;
  if (seconds < 1) throw new UsageError('-watch-interval must be at least 1s.');
  const usesProject =
    flags.has('env') || (!flags.has('path') && (project?.defaultEnvironment !== undefined || !flags.has('set')));
  return {
    ...variableSources(context, flags.texts('path'), usesProject),
    watchIntervalMs: flags.bool('watch') ? seconds * 1000 : undefined,
  };
}

/** @throws UsageError */
export function referenceScope({ flags, project }: CommandContext): Project['referenceScope'] {
  const scope = flags.text('reference-scope') ?? project?.referenceScope;
  if (scope === undefined || scope === 'secret' || scope === 'environment') return scope;
  throw new UsageError('-reference-scope must be "secret" or "environment".');
}

export function variableRules({ flags, project }: CommandContext): VariableRules {
  const unapproved = project ? unapprovedVariables(project) : [];
  const approved = project?.allowedVariables.filter((name) => !unapproved.includes(name)) ?? [];
  return { allowed: [...flags.commaTexts('allow-env'), ...approved], unapproved, expected: project?.expectedVariables };
}

/** @param morePaths override those of the project file @throws UsageError */
export function variableSources(
  context: CommandContext,
  morePaths: readonly string[],
  usesProject: boolean,
): VariableSources {
  const { flags, project } = context;
  const { paths, variables } = usesProject
    ? projectEnvironment(context, flags.text('env'))
    : { paths: [], variables: [] };
  return {
    paths: [...paths, ...morePaths],
    variables: [...variables, ...Object.entries(flags.map('set'))],
    resolvesReferences: flags.boolOr('resolve-references') ?? project?.resolvesReferences ?? false,
    ...variableRules(context),
    referenceScope: referenceScope(context),
    isRecursive: recursiveOption(context),
  };
}

/** @param chosen undefined for the default @throws UsageError */
export function projectEnvironment(
  { project, program }: CommandContext,
  chosen: string | undefined,
): ProjectEnvironment {
  if (!project)
    throw new UsageError(
      `No project file was found. Give the paths of secrets (-path for "run") without -env, or run "${program} project init".`,
    );
  const name = chosen ?? project.defaultEnvironment;
  const environment = name === undefined ? undefined : project.environments.get(name);
  if (!environment) {
    const missing = name === undefined ? 'default_environment' : `environment ${JSON.stringify(name)}`;
    const names = [...project.environments.keys()].join(', ');
    throw new UsageError(
      `${project.file} has no ${missing}. Give a path${names && `, or ${chosen === undefined ? '-env with ' : ''}one of: ${names}`}`,
    );
  }
  if (environment.paths.length + environment.variables.length === 0)
    throw new UsageError(`The environment ${JSON.stringify(name)} of ${project.file} has no paths.`);
  return environment;
}
