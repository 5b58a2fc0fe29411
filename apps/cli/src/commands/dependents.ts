/* The dry run of destructive commands. */
import { ApiError } from '@coffer/api-client';
import type { ApiClient } from '@coffer/api-client';
import type { Data } from '@coffer/api-types';
import { visibleLine } from '@coffer/kernel';
import { withErrorPrefix } from '../command-error.ts';
import type { CommandContext } from '../command.ts';
import type { FlagSpec } from '../flags.ts';

type Report = Data<'POST sys/dependents'>;

interface Previewed {
  readonly method: 'DELETE' | 'POST' | 'PUT';
  readonly path: string;
  readonly body?: object;
  readonly query?: object;
}

export const dryRunFlag: FlagSpec = {
  name: 'dry-run',
  kind: 'bool',
  help: 'Show what depends on the target, such as synced copies and leases, without changing anything.',
};

/** It has a route of its own: a server that did not know a parameter for it would run the request. */
async function reportOf(client: ApiClient, { method, path, body, query }: Previewed): Promise<Report> {
  const asked = { path, operation: method === 'DELETE' ? 'delete' : 'update', data: body ?? query ?? {} };
  return (await client.send({ method: 'POST', path: 'sys/dependents', body: asked }))?.data as Report;
}

/** One line for each type of dependent. */
export const dependentLines = ({ dependents = [], dependents_unknown: unknown }: Partial<Report>): string[] =>
  [...dependents.map(({ message }) => message), ...(unknown ? [unknown] : [])].map(visibleLine);

/** Prints what depends on the target of a request, instead of sending it. @returns the exit code */
export async function dryRun({ client, print }: CommandContext, request: Previewed): Promise<number> {
  const report = await withErrorPrefix('Error in the dry run; nothing was changed', reportOf(client, request));
  if (print.value(report)) return 0;
  const lines = dependentLines(report);
  print.line('Dry run: nothing was changed.');
  print.line(lines.join('\n') || 'No synced copies, leases, pending requests or roles depend on its target.');
  return 0;
}

/** For a preview that also works on Vault, and without the right to send the request. */
export async function optionalDependentLines(client: ApiClient, request: Previewed): Promise<readonly string[]> {
  try {
    return dependentLines(await reportOf(client, request));
  } catch (error) {
    if (!(error instanceof ApiError && (error.status === 403 || error.isMissing))) throw error;
    return ['Synced copies, leases and pending requests are unknown: the token or the server cannot show them.'];
  }
}
