import { findMount } from '@coffer/api-client';
import { withoutSlashes } from '@coffer/kernel';
import type { CommandContext } from '../../../command.ts';
import { UsageError } from '../../../flags.ts';
import { withoutRepeats } from '../../../output/without-repeats.ts';
import type { ProjectEnvironment } from '../../../project/project-file.ts';
import { concurrentReads, listBelow, listChildren, readPath, recursiveOption } from '../../../run/environment-path.ts';
import { projectEnvironment } from '../../../run/run-options.ts';
import { isKvMount } from '../kv-mount.ts';
import type { KvPath } from '../kv-mount.ts';
import { locateSecret, present, rejectUnsupportedFlags } from './read-secret.ts';
import type { StoredSecret } from './read-secret.ts';

/** An argument of `kv diff` or `kv promote`: a path, or an environment of the project file. */
export interface Environment {
  readonly label: string;
  readonly isNamed: boolean;
  readonly roots: readonly Root[];
  readonly variables: ProjectEnvironment['variables'];
}

export interface Root extends KvPath {
  /** Whether the user wrote it with a trailing slash. */
  readonly hasSlash: boolean;
  /** All paths of its environment, if it is part of one in the project file. */
  readonly namedPaths?: readonly string[];
}

export const warningsTo = ({ print }: CommandContext): ((text: string) => void) =>
  withoutRepeats((text) => print.error(`WARNING! ${text}`));

export const locateRoot = async (context: CommandContext, argument: string, use: 'read' | 'write'): Promise<Root> => ({
  ...(await locateSecret(context, argument, use)),
  hasSlash: argument.endsWith('/'),
});

/** A secret's path has a slash unless `-mount` is given, so it cannot be taken for a name. @throws UsageError */
export async function locateEnvironment(
  context: CommandContext,
  argument: string,
  use: 'read' | 'write',
): Promise<Environment> {
  if (!context.project || context.flags.has('mount') || argument.includes('/')) {
    const root = await locateRoot(context, argument, use);
    return { label: root.path, isNamed: false, roots: [root], variables: [] };
  }
  rejectUnsupportedFlags(context);
  const { paths, variables } = projectEnvironment(context, argument);
  const roots: Root[] = [];
  const namedPaths = paths.map(withoutSlashes);
  for (const given of paths) {
    const path = withoutSlashes(given);
    const mount = await findMount(context.probe, path);
    // A read of another engine could issue credentials.
    if (isKvMount(mount)) roots.push({ ...mount, path, hasSlash: given.endsWith('/'), namedPaths });
    else warningsTo(context)(`${path} is not in a KV mount, so it is left out.`);
  }
  return { label: argument, isNamed: true, roots, variables };
}

/** The secrets that `run` would take from a path. @throws NoSecret, CommandError, UsageError */
export async function readRoot(
  context: CommandContext,
  root: Root,
  read: (at: KvPath) => Promise<StoredSecret>,
): Promise<readonly StoredSecret[]> {
  const { flags, probe } = context;
  const isOfOneSecret = Boolean(flags.int('version')) || flags.has('cas');
  if (isOfOneSecret && flags.bool('recursive')) throw new UsageError('-version and -cas conflict with -recursive.');
  const isRecursive = recursiveOption(context) ?? (root.hasUseLimit && !root.hasSlash ? false : undefined);
  return readPath(root.path + (root.hasSlash ? '/' : ''), !isOfOneSecret && isRecursive, {
    read: async (path) => present(await read({ ...root, path })),
    list: async (path) => (await listBelow(probe, path))?.paths,
    readsMax: concurrentReads(context.client),
    hidesSecrets: async () => (await listChildren(probe, root)).some((child) => !root.namedPaths?.includes(child)),
    warn: warningsTo(context),
  });
}
