import { ApiError, ConnectionError } from '@coffer/api-client';
import type { ApiResponse } from '@coffer/api-client';
import { jsonObjectIn } from '@coffer/kernel';
import { differing, displayJson, mergeKeys } from '@coffer/secret-files';
import type { Values } from '@coffer/secret-files';
import type { CommandContext } from '../../../command.ts';
import { CommandError, withErrorPrefix } from '../../../command-error.ts';
import { UsageError } from '../../../flags.ts';
import { printKeys, reportKeys } from './key-report.ts';
import { readSecret } from './read-secret.ts';
import type { StoredSecret } from './read-secret.ts';

function checkVersion({ path, version }: StoredSecret, cas: number | undefined): void {
  if (cas === undefined || cas === version) return;
  if (version === null) throw new UsageError('-cas is not supported on KV Version 1');
  throw new CommandError(`Nothing was written: -cas is ${String(cas)}, but ${path} is at version ${String(version)}`);
}

/** @returns the new version @throws CommandError unless the server confirms the write */
async function write(
  context: CommandContext,
  { apiPath, version, etag }: StoredSecret,
  data: Values,
): Promise<number | null> {
  const { client, print, program } = context;
  const body = version === null ? data : { data, options: { cas: version } };
  const headers = etag === undefined ? {} : { 'X-Coffer-If-Match': etag };
  const failed = `Error writing data to ${apiPath}`;
  const answer = await withErrorPrefix(failed, client.transfer({ method: 'PUT', path: apiPath, body, headers }));
  const response: ApiResponse | undefined = jsonObjectIn(answer.body.toString('utf8'));
  if (response?.wrap_info) {
    print.secret(response);
    throw new CommandError(
      `The write to ${apiPath} is not confirmed: it needs approval, or its response is wrapped. ` +
        `Give the accessor to an approver, then run "${program} unwrap" with the wrapping token.`,
    );
  }
  if (version === null && (answer.status === 204 || (answer.status === 200 && response))) return null;
  if (typeof response?.data?.version === 'number') return response.data.version;
  throw new CommandError(`${failed}: the response (status ${String(answer.status)}) does not confirm the write`);
}

/** Vault's KV version 2 returns numbers as 64-bit floats. So those that a float would change are read back. */
async function warnOfRounding(context: CommandContext, argument: string, sent: Values, version: number): Promise<void> {
  const atRisk = differing(sent, JSON.parse(JSON.stringify(sent)) as Values);
  if (atRisk.length === 0) return;
  try {
    const { values } = await readSecret(context, argument, 'read', version);
    for (const key of differing(sent, values).filter((each) => atRisk.includes(each)))
      context.print.error(
        `WARNING! ${displayJson(key)}: the server changed the digits of a number. Store it as a string.`,
      );
  } catch (error) {
    if (!(error instanceof CommandError || error instanceof ApiError || error instanceof ConnectionError)) throw error;
    context.print.error(`WARNING! The data was written, but its numbers could not be checked: ${error.message}`);
  }
}

/** Merges keys into a secret, following `-replace`, `-cas` and `-dry-run`, and prints the changes. */
export async function updateSecret(context: CommandContext, argument: string, incoming: Values): Promise<number> {
  const { flags, print } = context;
  const stored = await readSecret(context, argument, 'write');
  const { path } = stored;
  checkVersion(stored, flags.int('cas'));
  const { data, changes } = mergeKeys(stored.values, incoming, flags.bool('replace'));
  const keys = reportKeys(context, stored.values, data, changes);
  const isChanged = keys.some(({ change }) => change !== 'unchanged');
  if (isChanged && stored.state === 'deleted')
    print.error(`WARNING! Version ${String(stored.version)} of ${path} is deleted, so its keys are not carried over.`);
  if (isChanged && stored.version === null && stored.etag === undefined)
    print.error('WARNING! KV version 1 has no check-and-set and no history: a concurrent change can be lost.');
  const written = isChanged && !flags.bool('dry-run');
  const version = written ? await write(context, stored, data) : stored.version;
  if (written && version !== null) await warnOfRounding(context, argument, incoming, version);
  if (print.value({ path, version, written, keys })) return 0;
  printKeys(context, keys, ['Before', 'After']);
  const where = version === null ? path : `${path} (version ${String(version)})`;
  if (written) print.line(`Success! Data written to: ${where}`);
  else print.line(`${isChanged ? 'Dry run' : 'No changes'}: nothing was written to ${where}`);
  return 0;
}
