import { ApiClient, ApiError } from '@coffer/api-client';
import type { ApiAuth, ApiResponse } from '@coffer/api-client';
import { catchSignals, exitCodeOf } from '@coffer/child-process';
import { formatDuration, shellWord, systemClock } from '@coffer/kernel';
import { ProjectError, accessPath, accessRequestPath, readProject } from '@coffer/projects';
import type { AccessKind, Project, SendRequest } from '@coffer/projects';
import { askHidden } from '../ask-hidden.ts';
import { CommandError, failure } from '../command-error.ts';
import type { CommandContext } from '../command.ts';
import { UsageError } from '../flags.ts';
import { withoutRepeats } from '../output/without-repeats.ts';
import { withProjects } from '../project/project-requests.ts';
import { isInvalidToken } from '../run/environment-path.ts';
import type { RunOptions } from '../run/run-options.ts';
import { STOP_SIGNALS, runWithSecrets } from '../run/run-program.ts';
import { contextWithToken, programOptions } from './access-program.ts';
import { awaitApproval } from './await-approval.ts';

const FAILED = 'Error requesting access';
const PROGRAM_FLAGS = ['set', 'recursive', 'resolve-references', 'reference-scope', 'allow-env'];

/** A request that has passed every check that needs no approver. */
interface AccessRequest {
  readonly project: Project;
  readonly environment: string;
  readonly kind: AccessKind;
  readonly path: string;
  /** Undefined if the token is printed. */
  readonly program: RunOptions | undefined;
}

/** The words of the program to run, if any. @throws UsageError */
function checkUsage({ args, flags, client, print }: CommandContext): readonly string[] {
  const [, separator, ...command] = args;
  if (separator !== undefined && (separator !== '--' || command.length === 0))
    throw new UsageError('Flags go before the project, and a command after "--": PROJECT -- COMMAND');
  if (!flags.text('env')) throw new UsageError('Name the environment with -env, such as -env=prod.');
  if (!flags.text('reason')?.trim()) throw new UsageError('Give a reason with -reason, such as -reason=INC-42.');
  if (flags.has('ttl') && flags.seconds('ttl') < 1) throw new UsageError('-ttl must be at least 1s.');
  if (client.settings.wrapTtl) throw new UsageError('-wrap-ttl and VAULT_WRAP_TTL cannot be used with this command.');
  if (command.length > 0 && print.field !== undefined) throw new UsageError('-field cannot be used with a command.');
  const unused = command.length === 0 && PROGRAM_FLAGS.find((name) => flags.has(name));
  if (unused) throw new UsageError(`-${unused} needs a command: PROJECT -- COMMAND`);
  return command;
}

/** @throws ProjectError, UsageError */
async function prepare(context: CommandContext, send: SendRequest, hasCommand: boolean): Promise<AccessRequest> {
  const { args, flags } = context;
  const [name = ''] = args;
  const project = await readProject(send, name).catch((error: unknown) => {
    if (!(error instanceof ProjectError) || error.kind !== 'denied') throw error;
    throw new ProjectError('denied', `You are not on call in ${name}, or there is no such project (${error.message}).`);
  });
  const environment = flags.text('env') ?? '';
  const kind = flags.bool('emergency') ? 'emergency' : 'on-call';
  const path = await accessRequestPath(send, project, environment, kind);
  const program = hasCommand ? await programOptions(context, send, project, environment) : undefined;
  return { project, environment, kind, path, program };
}

/** At a terminal, it asks for the second factor of an emergency. @throws CommandError */
async function sendRequest(context: CommandContext, client: ApiClient, asked: AccessRequest) {
  const { flags } = context;
  const body = flags.has('ttl') ? { ttl: `${String(flags.seconds('ttl'))}s` } : {};
  const sendWith = (sender: ApiClient): Promise<ApiResponse | undefined> =>
    sender.send({ method: 'POST', path: asked.path, body });
  const method = asked.kind === 'emergency' && !client.settings.mfa?.length ? asked.project.emergencyMfa : undefined;
  try {
    if (method === undefined || !process.stdin.isTTY || flags.bool('non-interactive')) return await sendWith(client);
    const code = (await askHidden(context, `Passcode for ${method} (empty for a push notification): `)).trim();
    return await sendWith(new ApiClient({ ...client.settings, mfa: [code ? `${method}:${code}` : method] }));
  } catch (error) {
    if (method !== undefined && error instanceof ApiError && error.has('mfa-required'))
      throw new CommandError(`${FAILED}: an emergency needs MFA. Add -mfa=${method}:PASSCODE`);
    throw failure(FAILED, error);
  }
}

/** @param signal withdraws a request that waits @throws CommandError */
async function obtainToken(context: CommandContext, asked: AccessRequest, signal: AbortSignal): Promise<ApiAuth> {
  const { print, probe, program } = context;
  // This command collects the request itself, so the usual advice would mislead.
  const client = new ApiClient({ ...probe.settings, onHeld: undefined, onWarnings: undefined });
  let response = await sendRequest(context, client, asked);
  if (response?.wrap_info) {
    const { accessor, ttl } = response.wrap_info;
    const { namespace } = client.settings;
    const words = [...(namespace ? [`-namespace=${namespace}`] : []), accessor].map(shellWord).join(' ');
    print.error(`Waiting up to ${formatDuration(ttl)} for an approver of ${asked.project.name}. Ctrl-C withdraws.`);
    print.error(`  They can run:  ${program} approval approve ${words}`);
    const warn = withoutRepeats((text) => print.error(text));
    response = await awaitApproval({ client, accessor, expiresMs: systemClock.nowMs() + ttl * 1000, warn }, signal);
  }
  if (!response?.auth) throw new CommandError(`${FAILED}: the response has no token. Check "access list".`);
  print.warn(response.warnings ?? []);
  return response.auth;
}

/** Revokes the token, and waits for its leases. @throws CommandError if that is not confirmed */
async function endOwnAccess({ probe }: CommandContext, asked: AccessRequest, auth: ApiAuth): Promise<void> {
  const { accessor, client_token: token, entity_id: entityId } = auth;
  const project = asked.project.name;
  try {
    await probe.send({ method: 'POST', path: 'auth/token/revoke-self', token }).catch(async (error: unknown) => {
      if (!(error instanceof ApiError && isInvalidToken(error))) throw error;
      // The token has ended, and the server is revoking its leases. Only the login can still wait for those.
      await probe.send({ method: 'DELETE', path: accessPath({ ...asked, project, entityId, accessor }) });
    });
  } catch (error) {
    throw failure(`The end of the access is not confirmed. Check it with "access list ${project}"`, error);
  }
}

/** `coffer access request`. @returns the program's exit code, if there is one @throws UsageError, CommandError */
export async function requestAccess(context: CommandContext): Promise<number> {
  const { print } = context;
  const command = checkUsage(context);
  const asked = await withProjects(context, FAILED, (send) => prepare(context, send, command.length > 0));
  const stop = new AbortController();
  const releaseSignals = catchSignals((signal) => {
    if (STOP_SIGNALS.includes(signal)) stop.abort(exitCodeOf(null, signal));
  });
  const auth = await obtainToken(context, asked, stop.signal).finally(releaseSignals);
  const end = (): Promise<void> => endOwnAccess(context, asked, auth);
  if (stop.signal.aborted) {
    await end();
    throw new CommandError('Interrupted. The access was granted, and has been ended.', stop.signal.reason as number);
  }
  const subject = `${asked.project.name}/${asked.environment}`;
  print.error(`You have access to ${subject} for ${formatDuration(auth.lease_duration)}.`);
  if (asked.program) {
    const notice = (): void => print.error(`The time for ${subject} is up: the token and its credentials have ended.`);
    const cancelNotice = systemClock.after(auth.lease_duration * 1000, notice);
    const withToken = contextWithToken(context, auth.client_token, command);
    return runWithSecrets(withToken, asked.program, end).finally(cancelNotice);
  }
  const code = print.secret({ auth });
  // The token was not printed if the field does not exist.
  if (code !== 0) await end();
  return code;
}
