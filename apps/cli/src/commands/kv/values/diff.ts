import { REFERENCE_PROBLEMS, describeReference } from '@coffer/secret-files';
import type { Values } from '@coffer/secret-files';
import type { CommandContext } from '../../../command.ts';
import { CommandError } from '../../../command-error.ts';
import { NoSecret, listBelow } from '../../../run/environment-path.ts';
import { environmentResolver } from '../../../run/references.ts';
import type { Secret } from '../../../run/references.ts';
import { referenceScope } from '../../../run/run-options.ts';
import { SecretCache } from '../../../run/secret-cache.ts';
import { referenceChecker } from './check-references.ts';
import { inspectSecret } from './inspect-secret.ts';
import { printKeys, reportKeys } from './key-report.ts';
import type { KeyReport } from './key-report.ts';
import { locateEnvironment, readRoot, warningsTo } from './read-environment.ts';
import type { Environment } from './read-environment.ts';
import { asSecret } from './read-secret.ts';
import type { StoredSecret } from './read-secret.ts';

interface Side extends Environment {
  readonly secrets: readonly StoredSecret[];
  readonly isFolder: boolean;
  /** For `-format=json`. */
  readonly summary: object;
}

/** An unknown value is undefined. */
type Entry = readonly [secret: string, key: string, value: unknown, path: string];

const withoutValues = ({ path, state, version }: StoredSecret): object => ({ path, state, version });

async function readSide(context: CommandContext, argument: string, from?: Side): Promise<Side> {
  const environment = await locateEnvironment(context, argument, 'read');
  const { label, roots, isNamed } = environment;
  const warn = warningsTo(context);
  const seen = new Map<string, StoredSecret>();
  const secrets: StoredSecret[] = [];
  for (const root of roots) {
    const found = await readRoot(context, root, async (at) => {
      const secret = await inspectSecret(context, at, 'read');
      seen.set(at.path, secret);
      return secret;
    }).catch((error: unknown) => {
      if (from && error instanceof NoSecret && error.reason !== 'denied') return [];
      throw error;
    });
    if (found.length === 0 && (from?.isFolder || isNamed) && !(await listBelow(context.probe, root.path)))
      throw new CommandError(`No secret is at ${root.path}, and you may not list it, so its keys are unknown.`);
    if (found.length === 0)
      warn(`${root.path} ${seen.get(root.path)?.state === 'deleted' ? 'is deleted' : 'does not exist'}.`);
    secrets.push(...found);
  }
  if (secrets.some(({ isUnread }) => isUnread)) warn(`You may not read the values in ${label}, so they are unknown.`);
  const isFolder = !isNamed && secrets.some(({ path }) => path !== label);
  const only = isFolder ? undefined : seen.get(label);
  const several = { [isNamed ? 'environment' : 'path']: label, secrets: secrets.map(withoutValues) };
  return { ...environment, secrets, isFolder, summary: only ? withoutValues(only) : several };
}

/** @param isMerged each key once, with the value that `run` takes */
async function entriesOf(context: CommandContext, side: Side, isMerged: boolean): Promise<readonly Entry[]> {
  const warn = warningsTo(context);
  const members = side.secrets.map(asSecret);
  const options = { variables: side.variables, resolvesReferences: true, referenceScope: referenceScope(context) };
  const { owners, resolve } = environmentResolver(members, options, new SecretCache(context), warn);
  const all = members.flatMap((secret) => [...secret.values.keys()].map((key): [string, Secret] => [key, secret]));
  const entries: Entry[] = [];
  for (const [key, secret] of isMerged ? owners : all) {
    let value = secret.values.get(key);
    try {
      if (context.flags.bool('resolve-references') && value !== undefined) value = await resolve(secret, key);
    } catch (error) {
      if (!(error instanceof CommandError)) throw error;
      warn(`A value is unknown, because ${error.message}`);
      value = undefined;
    }
    entries.push([isMerged ? '' : secret.path.slice(side.label.length + 1), key, value, secret.path]);
  }
  return entries;
}

const valuesOf = (entries: readonly Entry[], name: string): Values =>
  Object.fromEntries(entries.flatMap(([secret, key, value]) => (secret === name ? [[key, value]] : [])));

/** Equal text is not the same setting if its reference, on either side, leads elsewhere or nowhere. */
async function markReferences(
  context: CommandContext,
  keys: readonly KeyReport[],
  [side, other]: readonly [Side, Side],
  entries: readonly Entry[],
): Promise<readonly KeyReport[]> {
  const check = referenceChecker(context, other, side, side.secrets);
  const marked: KeyReport[] = [];
  for (const report of keys) {
    const { key, change, secret = '' } = report;
    const path = entries.find((entry) => entry[0] === secret && entry[1] === key)?.[3];
    const holder = change === 'unchanged' ? side.secrets.find((each) => each.path === path) : undefined;
    const checked = holder ? await check(holder.path, { [key]: holder.values[key] }) : [];
    const faulty = checked.filter(({ problem }) => problem);
    for (const each of faulty) warningsTo(context)(describeReference(each, holder?.path ?? side.label));
    marked.push(faulty[0]?.problem ? { ...report, reference: faulty[0].problem } : report);
  }
  return marked;
}

/** `kv diff`. The second argument may be absent, as before its first promotion. @returns the exit code */
export async function runDiff(context: CommandContext): Promise<number> {
  const { args, print } = context;
  const from = await readSide(context, args[0] ?? '');
  const to = await readSide(context, args[1] ?? '', from);
  const isMerged = !from.isFolder || to.isNamed || (!to.isFolder && to.secrets.length > 0);
  const before = await entriesOf(context, from, isMerged);
  const after = await entriesOf(context, to, isMerged);
  const names = [...new Set([...before, ...after].map(([secret]) => secret))].sort();
  let keys: readonly KeyReport[] = names.flatMap((secret) =>
    reportKeys(context, valuesOf(before, secret), valuesOf(after, secret)).map((each) =>
      isMerged ? each : { secret, ...each },
    ),
  );
  keys = await markReferences(context, keys, [from, to], before);
  keys = await markReferences(context, keys, [to, from], after);
  // A script that tests for 0 must not take unknown values for equal ones.
  const differences = keys.filter(({ change }) => change !== 'unchanged').length;
  const unknown = keys.filter(({ change }) => change === 'unknown').length;
  if (print.value({ from: from.summary, to: to.summary, differences, ...(unknown > 0 && { unknown }), keys })) return 0;
  const words = {
    removed: `only in ${from.label}`,
    added: `only in ${to.label}`,
    changed: 'different',
    unchanged: 'equal',
    unknown: 'unknown',
  };
  printKeys(context, keys, [from.label, to.label], ({ change, reference }) =>
    reference ? `equal, but its reference ${REFERENCE_PROBLEMS[reference]}` : words[change],
  );
  const rest = unknown > 0 ? `, and ${String(unknown)} unknown` : '';
  print.line(`Keys that differ: ${String(differences - unknown)} of ${String(keys.length)}${rest}`);
  return 0;
}
