import { REFERENCE } from '@coffer/secret-files';
import type { CommandContext } from '../../../command.ts';
import { UsageError } from '../../../flags.ts';
import { environmentResolver } from '../../../run/references.ts';
import type { Resolver } from '../../../run/references.ts';
import { resolveEnvironment, warnOfDuplicates } from '../../../run/resolve-environment.ts';
import { variableSources } from '../../../run/run-options.ts';
import { SecretCache } from '../../../run/secret-cache.ts';
import { locateRoot, readRoot, warningsTo } from './read-environment.ts';
import type { Root } from './read-environment.ts';
import { asSecret, chosenKeys, readSecret, rejectUnsupportedFlags } from './read-secret.ts';

export interface ExportedValue {
  readonly name: string;
  readonly value: unknown;
  readonly origin: string;
}

async function readSources(context: CommandContext): Promise<Resolver & { readonly isOneSecret: boolean }> {
  const { args, flags, project } = context;
  const warn = warningsTo(context);
  const roots: Root[] = [];
  for (const argument of args) roots.push(await locateRoot(context, argument, 'read'));
  const paths = roots.map(({ path, hasSlash }) => (hasSlash ? `${path}/` : path));
  const sources = variableSources(context, paths, flags.has('env'));
  const cache = new SecretCache(context, ({ path, response }) => {
    if (response.lease_id) warn(`The credentials of ${path} have a lease, which an export neither renews nor revokes.`);
  });
  const [root] = roots;
  if (!root || roots.length > 1 || flags.has('env') || flags.has('set')) {
    if (flags.has('version')) throw new UsageError('-version needs the path of one secret.');
    return { ...(await resolveEnvironment(sources, cache, warn)), isOneSecret: false };
  }
  const secrets = await readRoot(context, root, (at) => readSecret(context, at, 'read', flags.int('version')));
  const members = secrets.map(asSecret);
  warnOfDuplicates(members, warn);
  const isOneSecret = members.every(({ path }) => path === root.path);
  // Existing projects rely on the stored text of one secret, so `resolve_references` does not apply to it.
  const chosen = isOneSecret
    ? (flags.boolOr('resolve-references') ?? project?.exportResolvesReferences)
    : sources.resolvesReferences;
  const hasReference = (value: unknown): boolean => typeof value === 'string' && value.search(REFERENCE) >= 0;
  if (chosen === undefined && sources.resolvesReferences && Object.values(secrets[0]?.values ?? {}).some(hasReference))
    warn(
      `"run" resolves the references in ${root.path}, but this export does not. ` +
        'Use -env or -resolve-references, or set "export_resolves_references" in the project file.',
    );
  return {
    ...environmentResolver(members, { ...sources, resolvesReferences: chosen ?? false }, cache, warn),
    isOneSecret,
  };
}

/** The variables that `run` would set. One secret keeps its types. @throws CommandError, UsageError */
export async function exportedValues(context: CommandContext): Promise<readonly ExportedValue[]> {
  const { args, flags } = context;
  rejectUnsupportedFlags(context);
  if (args.length === 0 && !flags.has('env'))
    throw new UsageError('Not enough arguments (expected a path or -env, got 0)');
  if (args.slice(1).some((argument) => argument.startsWith('-'))) throw new UsageError('Flags go before the paths.');
  const { owners, resolve, isOneSecret } = await readSources(context);
  const exported: ExportedValue[] = [];
  for (const name of chosenKeys(context, [...owners.keys()], flags.text('env') ?? args.join(' or '))) {
    const secret = owners.get(name);
    if (!secret) continue;
    const stored = secret.values.get(name);
    const value = isOneSecret && typeof stored !== 'string' ? stored : await resolve(secret, name);
    exported.push({ name, value, origin: secret.path });
  }
  return exported;
}
