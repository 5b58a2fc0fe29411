import { ApiError } from '@coffer/api-client';
import type { ApiMfaMethod, ApiMfaRequirement, ApiResponse } from '@coffer/api-client';
import { askHidden } from '../ask-hidden.ts';
import type { CommandContext } from '../command.ts';
import { CommandError, withErrorPrefix } from '../command-error.ts';

/** Mistyped codes before the login is given up. */
const TRIES = 3;

/**
 * Asks for the code that a login has yet to show, and sends it. At a terminal only, and where the user has no choice
 * between methods; otherwise says how to send it.
 *
 * @param answer of a login, or of any other request
 * @returns the answer with the token, or what was given
 * @throws CommandError where the codes were wrong
 */
export async function withSecondFactor(
  context: CommandContext,
  answer: ApiResponse | undefined,
): Promise<ApiResponse | undefined> {
  const requirement = answer?.auth?.mfa_requirement;
  if (!requirement) return answer;
  const methods = onlyMethods(requirement);
  if (!methods || context.flags.bool('non-interactive') || !process.stdin.isTTY) {
    sayHow(context, requirement);
    return answer;
  }
  context.print.error('Initiating Interactive MFA Validation...');
  for (const method of methods) if (method.self_enrollment_enabled) await enrol(context, requirement, method);
  for (let tries = 1; ; tries++) {
    try {
      return await validate(context, requirement, methods);
    } catch (error) {
      if (!(error instanceof ApiError)) throw error;
      // Without a prompt between the tries, a user who denies a push notification would get the next one at once.
      const isPrompted = methods.some((method) => method.uses_passcode);
      if (error.status !== 403 || tries === TRIES || !isPrompted) throw new CommandError(error.message);
      context.print.error(`${reasonOf(error)}\n`);
    }
  }
}

/** One method for each rule, no method twice. Undefined: a rule offers several. */
function onlyMethods({ mfa_constraints: constraints }: ApiMfaRequirement): readonly ApiMfaMethod[] | undefined {
  const methods = new Map<string, ApiMfaMethod>();
  for (const { any } of Object.values(constraints)) {
    const [method, ...others] = any;
    if (!method || others.length > 0) return undefined;
    methods.set(method.id, method);
  }
  return [...methods.values()];
}

async function validate(
  context: CommandContext,
  { mfa_request_id: id }: ApiMfaRequirement,
  methods: readonly ApiMfaMethod[],
): Promise<ApiResponse | undefined> {
  const payload: Record<string, readonly string[]> = {};
  for (const method of methods) {
    const question = `Enter the passphrase for methodID "${method.id}" of type "${method.type}":`;
    payload[method.id] = [method.uses_passcode ? (await askHidden(context, question)).trim() : ''];
  }
  if (methods.some(({ id, type }) => type !== 'totp' && payload[id]?.[0] === ''))
    context.print.error(
      'Asking Coffer to perform MFA validation with upstream service. You should\nreceive a push notification in your authenticator app shortly',
    );
  return context.client.send({
    method: 'PUT',
    path: 'sys/mfa/validate',
    body: { mfa_request_id: id, mfa_payload: payload },
    token: '',
  });
}

/** The first of several reasons that the server lists in one text. */
function reasonOf({ errors, message }: ApiError): string {
  return /^\t\* (.+)$/m.exec(errors.join('\n'))?.[1] ?? message;
}

/** Shows a new key to a user who has none. */
async function enrol(
  { client, print }: CommandContext,
  { mfa_request_id: id }: ApiMfaRequirement,
  method: ApiMfaMethod,
): Promise<void> {
  const made = await withErrorPrefix(
    'Error enrolling',
    client.send({
      method: 'PUT',
      path: `identity/mfa/method/${method.type}/self-enroll`,
      body: { mfa_request_id: id, mfa_method_id: method.id },
      token: '',
      wrapTtl: '',
    }),
  );
  const url = String(made?.data?.url);
  print.error('You are not enrolled in MFA yet. Scan this with an authenticator app, or give it the URL below:\n');
  // Not by the printer, which shows colours as what they are: text from a server could be anything.
  process.stderr.write(await picture(url));
  print.error(`\n${url}\n`);
}

/** White on black, whatever the colours of the terminal: a phone reads no other. */
async function picture(text: string): Promise<string> {
  // Loaded only where it is needed.
  const { encodeQR: encodeQr } = await import('qr');
  const lines = encodeQr(text, 'ascii', { ecc: 'low', border: 2 }).trimEnd().split('\n');
  return lines.map((line) => `\u001b[97;40m${line}\u001b[0m\n`).join('');
}

function sayHow({ print, program }: CommandContext, { mfa_request_id: id, mfa_constraints }: ApiMfaRequirement): void {
  const chosen = Object.values(mfa_constraints).map(
    ({ any }) => [any[0]?.id ?? 'METHOD', any[0] && !any[0].uses_passcode ? [] : ['CODE']] as const,
  );
  const body = JSON.stringify({ mfa_request_id: id, mfa_payload: Object.fromEntries(chosen) });
  print.error(
    `A login request was issued that is subject to MFA validation. Please make sure to\nvalidate the login by sending another request to sys/mfa/validate endpoint:\n\n    echo '${body}' | ${program} write sys/mfa/validate -\n`,
  );
}
