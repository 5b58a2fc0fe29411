import { ApiError, ConnectionError } from '@coffer/api-client';
import type { ApiResponse, RawAnswer } from '@coffer/api-client';
import { jsonObjectIn } from '@coffer/kernel';
import { differing, displayJson, mergeKeys, patchProblem, selectKeys } from '@coffer/secret-files';
import type { Values } from '@coffer/secret-files';
import type { CommandContext } from '../../../command.ts';
import { CommandError, withErrorPrefix } from '../../../command-error.ts';
import { UsageError } from '../../../flags.ts';
import { bothLayouts, listChildren, recursiveOption } from '../../../run/environment-path.ts';
import type { KvPath } from '../kv-mount.ts';
import { inspectSecret, mayPatch } from './inspect-secret.ts';
import { printKeys, reportKeys } from './key-report.ts';
import type { KeyReport } from './key-report.ts';
import { asSecret, readSecret } from './read-secret.ts';
import type { StoredSecret } from './read-secret.ts';

export interface Update {
  readonly stored: StoredSecret;
  readonly incoming: Values;
  /** An absent secret is written even without keys. */
  readonly createsEmpty?: boolean;
}

interface Plan extends Update {
  /** The whole next version, unless the secret is unread. */
  readonly data: Values;
  readonly keys: readonly KeyReport[];
  readonly isChanged: boolean;
}

function checkVersion({ path, version }: StoredSecret, cas: number | undefined): void {
  if (cas === undefined || version === undefined || cas === version) return;
  if (version === null) throw new UsageError('-cas is not supported on KV Version 1');
  throw new CommandError(`Nothing was written: -cas is ${String(cas)}, but ${path} is at version ${String(version)}`);
}

/** The same change as a merge patch. @throws CommandError if that could store other values */
function patchOf({ stored, incoming, keys }: Plan): Values {
  const named = (...changes: readonly KeyReport['change'][]): readonly string[] =>
    keys.flatMap(({ key, change }) => (changes.includes(change) ? key : []));
  const { selected } = selectKeys(incoming, named('added', 'changed', 'unknown'));
  const problem = patchProblem(selected, named('added'), stored.path);
  if (problem !== undefined) throw new CommandError(`Nothing was written to ${stored.path}. ${problem}.`);
  return { ...selected, ...Object.fromEntries(named('removed').map((key) => [key, null])) };
}

/** Patches if the token may not read the secret, or may not replace it. @throws ApiError, ConnectionError */
async function send(context: CommandContext, plan: Plan): Promise<RawAnswer> {
  const { client, flags } = context;
  const { apiPath: path, version, etag, state, isUnread } = plan.stored;
  const cas = version ?? flags.int('cas');
  const options = cas === undefined ? {} : { cas };
  const body = version === null ? plan.data : { data: plan.data, options };
  const headers = etag === undefined ? {} : { 'X-Coffer-If-Match': etag };
  try {
    if (!isUnread || cas === 0) return await client.transfer({ method: 'PUT', path, body, headers });
  } catch (error) {
    const isDenied = error instanceof ApiError && error.status === 403;
    if (!isDenied || !cas || state !== 'present' || !(await mayPatch(context, path))) throw error;
  }
  return client.transfer({ method: 'PATCH', path, body: { data: patchOf(plan), options } });
}

/** @returns the new version, or the response of a held write @throws CommandError unless the server confirms either */
async function write(context: CommandContext, plan: Plan): Promise<number | null | ApiResponse> {
  const { apiPath, version } = plan.stored;
  const failed = `Error writing data to ${apiPath}`;
  const answer = await withErrorPrefix(failed, send(context, plan));
  const response: ApiResponse | undefined = jsonObjectIn(answer.body.toString('utf8'));
  if (response?.wrap_info) return response;
  if (version === null && (answer.status === 204 || (answer.status === 200 && response))) return null;
  if (typeof response?.data?.version === 'number') return response.data.version;
  throw new CommandError(`${failed}: the response (status ${String(answer.status)}) does not confirm the write`);
}

/** Vault's KV version 2 returns numbers as 64-bit floats. So those that a float would change are read back. */
async function warnOfRounding(
  context: CommandContext,
  { stored, incoming: sent }: Update,
  version: number,
): Promise<void> {
  const atRisk = differing(sent, JSON.parse(JSON.stringify(sent)) as Values);
  if (atRisk.length === 0) return;
  try {
    const { values } = await readSecret(context, stored.at, 'read', version);
    for (const key of differing(sent, values).filter((each) => atRisk.includes(each)))
      context.print.error(
        `WARNING! ${displayJson(key)}: the server changed the digits of a number. Store it as a string.`,
      );
  } catch (error) {
    if (!(error instanceof CommandError || error instanceof ApiError || error instanceof ConnectionError)) throw error;
    context.print.error(`WARNING! The data was written, but its numbers could not be checked: ${error.message}`);
  }
}

/** @throws CommandError, UsageError */
function planUpdate(context: CommandContext, { stored, incoming, createsEmpty = false }: Update): Plan {
  const { flags, print } = context;
  const { path } = stored;
  checkVersion(stored, flags.int('cas'));
  if (!stored.keys && flags.bool('replace'))
    throw new CommandError(`Nothing was written: -replace needs read access to the data or subkeys of ${path}`);
  // If its keys are unknown, it may have any of the incoming ones.
  const before = Object.fromEntries(asSecret({ ...stored, keys: stored.keys ?? Object.keys(incoming) }).values);
  const { data, changes } = mergeKeys(before, incoming, flags.bool('replace'));
  const keys = reportKeys(context, before, data, changes);
  const isChanged = (createsEmpty && stored.state !== 'present') || keys.some(({ change }) => change !== 'unchanged');
  if (isChanged && stored.state === 'deleted')
    print.error(`WARNING! Version ${String(stored.version)} of ${path} is deleted, so its keys are not carried over.`);
  if (isChanged && stored.version === null && stored.etag === undefined)
    print.error('WARNING! KV version 1 has no check-and-set and no history: a concurrent change can be lost.');
  if (stored.version === undefined && !flags.has('cas'))
    print.error(
      `WARNING! You may not read the version of ${path}, so there is no check-and-set. To create it, use -cas=0.`,
    );
  const plan = { stored, incoming, data, keys, isChanged };
  // An inexact patch must fail in a dry run too, and before another secret is written.
  if (stored.isUnread && flags.int('cas') !== 0) patchOf(plan);
  return plan;
}

/**
 * Merges keys into secrets, following `-replace`, `-cas` and `-dry-run`, and prints the changes.
 *
 * @param isList whether JSON and YAML have a list of `secrets`, instead of one
 */
export async function updateSecrets(
  context: CommandContext,
  updates: readonly Update[],
  isList: boolean,
): Promise<number> {
  const { flags, print, program } = context;
  const plans = updates.map((update) => planUpdate(context, update));
  const secrets: object[] = [];
  const held: string[] = [];
  try {
    for (const plan of plans) {
      const { stored, keys, isChanged } = plan;
      const { path } = stored;
      const written = isChanged && !flags.bool('dry-run');
      const version = written ? await write(context, plan) : (stored.version ?? null);
      if (typeof version === 'object' && version !== null) {
        held.push(stored.apiPath);
        secrets.push({ path, version: stored.version ?? null, written: false, keys, wrap_info: version.wrap_info });
        if (!isList || print.format === 'table') print.secret(version);
        continue;
      }
      if (written && version !== null) await warnOfRounding(context, plan, version);
      const report = { path, version, written, keys };
      secrets.push(report);
      if (isList ? print.format !== 'table' : print.value(report)) continue;
      printKeys(context, keys, ['Before', 'After'], ({ change }) =>
        change === 'unknown' ? 'set, old value unknown' : change,
      );
      const where = version === null ? path : `${path} (version ${String(version)})`;
      if (written) print.line(`Success! Data written to: ${where}`);
      else print.line(`${isChanged ? 'Dry run' : 'No changes'}: nothing was written to ${where}`);
      if (plan !== plans.at(-1)) print.line('');
    }
  } finally {
    // After a failure too, the caller must learn what was written.
    if (isList) print.value({ secrets });
  }
  if (held.length === 0) return 0;
  throw new CommandError(
    `The write to ${held.join(', ')} is not confirmed: it needs approval, or its response is wrapped. ` +
      `Once approved, run "${program} approval collect ACCESSOR", or unwrap its wrapping token.`,
  );
}

/** As `updateSecrets`, for one secret. */
export async function updateSecret(context: CommandContext, at: KvPath, incoming: Values): Promise<number> {
  const stored = await inspectSecret(context, at, 'write');
  try {
    return await updateSecrets(context, [{ stored, incoming }], false);
  } finally {
    // This comes last, so that it cannot spend the token's last use before the write.
    if (stored.state === 'missing') await adviseOfFolder(context, stored.at);
  }
}

/** Says if other commands now need to be told how to read the new secret's path. */
async function adviseOfFolder(context: CommandContext, secret: KvPath): Promise<void> {
  if (secret.hasUseLimit || recursiveOption(context) === false) return;
  try {
    if ((await listChildren(context.probe, secret)).length > 0)
      context.print.error(`WARNING! ${bothLayouts(secret.path)}`);
  } catch (error) {
    // The outcome of the write must not be hidden, and readers make this check themselves.
    if (!(error instanceof CommandError)) throw error;
  }
}
