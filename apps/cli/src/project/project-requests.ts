/* Connects the library of projects to the CLI's client and output. */
import { ApiError } from '@coffer/api-client';
import type { ApiClient } from '@coffer/api-client';
import { visibleLine } from '@coffer/kernel';
import { ProjectError, applyPlan, conflictError, isWarnedByPlan } from '@coffer/projects';
import type { CommandPlan, SendRequest, Step } from '@coffer/projects';
import type { CommandContext } from '../command.ts';
import { CommandError, failure } from '../command-error.ts';
import { UsageError } from '../flags.ts';
import { NEVER_HELD } from '../held-requests.ts';

export const senderOf =
  (client: ApiClient): SendRequest =>
  async ({ ifMatch, isOptional = false, ...request }) => {
    let etag: string | undefined;
    const headers = {
      'X-Coffer-Details': 'true',
      ...(ifMatch !== undefined && { 'X-Coffer-If-Match': ifMatch }),
      // Collecting a held read would not resume the command.
      ...((isOptional || request.method === 'GET') && NEVER_HELD),
    };
    const sent = { ...request, headers, reportsWarnings: isWarnedByPlan(request) };
    try {
      const response = await client.send({ ...sent, wrapTtl: '', onEtag: (value) => (etag = value) });
      return { status: 200, data: response?.data ?? undefined, etag, isHeld: Boolean(response?.wrap_info) };
    } catch (error) {
      // The library would take a proxy's 404 for a missing object.
      if (!(error instanceof ApiError) || (error.status === 404 && !error.isMissing)) throw error;
      return { status: error.status, errors: error.errors, etag, isChanged: error.has('cas-mismatch') };
    }
  };

/** @param what such as "Error creating the project" @throws UsageError, CommandError */
export async function withProjects<T>(
  { client, probe, print }: CommandContext,
  what: string,
  work: (send: SendRequest) => Promise<T>,
): Promise<T> {
  if (client.constructor !== probe.constructor || print.format === 'pretty')
    throw new UsageError('This command does not support -output-curl-string, -output-policy or -format=pretty.');
  try {
    return await work(senderOf(client));
  } catch (error) {
    if (!(error instanceof ProjectError)) throw failure(what, error);
    const next = error.kind === 'held' ? '. Once it is collected, run this command again.' : '';
    throw new CommandError(`${what}: ${visibleLine(error.message)}${next}`, error.kind === 'invalid' ? 1 : 2);
  }
}

/** In JSON and YAML, the warnings are part of the result instead. */
export function printWarnings({ print }: CommandContext, warnings: readonly string[]): void {
  if (print.format === 'table') for (const warning of warnings) print.error(`Warning: ${visibleLine(warning)}`);
}

export const stepJson = ({ action, object, request: { path, body } }: Step): object => ({ action, object, path, body });

/**
 * Applies the plan, or prints its objects for `-dry-run`. It prints nothing in JSON or YAML.
 *
 * @returns the steps that were written, or would be
 * @throws ProjectError
 */
export async function runPlan(context: CommandContext, send: SendRequest, plan: CommandPlan): Promise<readonly Step[]> {
  const { flags, print } = context;
  const line = (text: string): void => (print.format === 'table' ? print.line(text) : undefined);
  printWarnings(context, plan.warnings);
  if (!flags.bool('dry-run'))
    return applyPlan(send, plan, ({ action, object }) => line(`${action}d ${visibleLine(object)}`));
  if (plan.conflicts.length > 0) throw conflictError(plan);
  for (const {
    action,
    object,
    request: { body },
  } of plan.steps) {
    line(`Would ${action} ${visibleLine(object)}`);
    if (body) line(`${typeof body.policy === 'string' ? body.policy : JSON.stringify(body, undefined, 2)}\n`);
  }
  line('Dry run: nothing was changed.');
  return plan.steps;
}
