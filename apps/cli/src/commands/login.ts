import type { ApiResponse } from '@coffer/api-client';
import type { Command, CommandContext } from '../command.ts';
import { CommandError, withErrorPrefix } from '../command-error.ts';
import { UsageError } from '../flags.ts';
import { fromEnvironment } from '../http-flags.ts';
import { parseKeyValues, textsOf } from '../key-values.ts';
import { loginMethod } from '../login-methods.ts';
import type { ProjectLogin } from '../project/project-file.ts';
import { StoreError } from '../token-helper.ts';
import { cleanPath } from './generic.ts';
import { withSecondFactor } from './second-factor.ts';

type Config = Readonly<Record<string, unknown>>;

const textOf = (value: unknown): string | undefined => (typeof value === 'string' && value !== '' ? value : undefined);

const login: Command = {
  name: 'login',
  synopsis: 'Authenticate locally',
  withoutStoredToken: true,
  asksForApproval: true,
  usage: '[options] [AUTH K=V...]',
  help: 'Authenticates users or machines, and stores the token for later commands.\n\n    $ vault login s.3jnbMAKl1i4YS3QoKdbHzGXq\n\n    $ vault login -method=userpass username=my-username',
  http: true,
  output: 'field',
  flags: [
    {
      name: 'method',
      kind: 'text',
      value: 'string',
      help: 'Auth method type, such as "userpass". The default is that of the project file, or "token".',
    },
    {
      name: 'path',
      kind: 'text',
      completes: 'auth-mount',
      value: 'string',
      help: 'Mount path of the auth method. The default is its type.',
    },
    { name: 'no-store', kind: 'bool', help: 'Do not store the token in the token helper.' },
    { name: 'no-print', kind: 'bool', help: 'Do not print the token.' },
    { name: 'token-only', kind: 'bool', help: 'Print only the token; short for -field=token -no-store.' },
    { name: 'yes', kind: 'bool', help: 'Approve the server and the allow_env of the project file without a prompt.' },
    { name: 'no-verify', kind: 'bool', help: 'Store the token without looking it up on the server.', hidden: true },
  ],
  arguments: { min: 0, max: Number.POSITIVE_INFINITY },
  run: (context) => runLogin(context),
};

async function runLogin(context: CommandContext): Promise<number> {
  const { flags, args, print, project } = context;
  const tokenOnly = flags.bool('token-only');
  const noStore = flags.bool('no-store') || tokenOnly;
  if (noStore && flags.bool('no-print')) throw new UsageError('-no-store and -no-print cannot be used together');
  const defaults = projectLogin(context);
  const name = cleanPath(flags.text('method') ?? defaults?.method ?? '') || 'token';
  const method = await loginMethod(name, context);
  if (!method)
    throw new UsageError(
      wrapText(
        `Unknown auth method: ${name}. Use "${context.program} auth list" to see the complete list of auth methods. Additionally, some auth methods are only available via the HTTP API.`,
      ),
    );
  if (project) {
    const { approveAllowedVariables, approveLogin } = await import('../project/approve-login.ts');
    await approveLogin(context, project, defaults);
    await approveAllowedVariables(context, project);
  }
  const { mount, ...config }: Config = {
    ...(defaults?.role && { role: defaults.role }),
    ...configOf(context, name, args),
  };
  const path = cleanPath(textOf(mount) ?? (flags.text('path') || defaults?.path || method.defaultPath));
  const { authenticate } = await import('../login-session.ts');
  const first = await withSecondFactor(context, await authenticate(context, method, path, config));
  if (!first) throw new CommandError('Vault returned an empty secret');
  if (first.auth?.mfa_requirement) {
    // A script that wants the token must not take anything else for it.
    if (!tokenOnly && print.field === undefined) print.secret(first);
    return 2;
  }
  const answer = await unwrapped(context, first, noStore);
  if (!answer.auth) return tokenOnly ? print.fieldOf(answer, 'wrapping_token') : print.secret(answer);
  if (!noStore) {
    const failure = await store(context, answer);
    if (failure !== undefined) return failure;
    if (fromEnvironment(context.env, 'TOKEN') !== undefined && project?.addressSource !== 'file')
      noteEnvironment(context);
  } else if (!tokenOnly) noteNotStored(context);
  if (flags.bool('no-print')) return 0;
  if (tokenOnly) return print.fieldOf(answer, 'token');
  if (print.field !== undefined) return print.fieldOf(answer, print.field);
  if (print.format === 'table') {
    const next = noStore
      ? 'The token was not stored in token helper. Set the VAULT_TOKEN environment variable or pass the token below with each request.'
      : `The token information displayed below is already stored in the token helper. You do NOT need to run "${context.program} login" again. Future requests will automatically use this token.`;
    print.line(wrapText(`Success! You are now authenticated. ${next}`));
    print.line('');
  }
  return print.secret(answer);
}

/** The project file's auth method, unless the command line has another one, or a token. */
function projectLogin({ project, flags, args: [first] }: CommandContext): ProjectLogin | undefined {
  const login = project?.addressSource === 'override' ? undefined : project?.login;
  // GitHub's parameter has the same name as that of a token login.
  const isToken =
    first !== undefined && (!first.includes('=') || (/^token=/.test(first) && login?.method !== 'github'));
  return (flags.text('method') ?? (isToken ? 'token' : login?.method)) === login?.method ? login : undefined;
}

/** The answer with the token: a wrapped one is unwrapped, unless it is to be passed on. @throws CommandError */
async function unwrapped(context: CommandContext, first: ApiResponse, keep: boolean): Promise<ApiResponse> {
  let answer = first;
  while (!answer.auth) {
    const { wrap_info: wrap } = answer;
    if (!wrap) throw new CommandError('Error extracting token: no auth or wrapping info in response');
    if (!wrap.wrapped_accessor)
      throw new CommandError('Error extracting token: wrapped response does not contain a token');
    if (keep) return answer;
    const next = await withErrorPrefix(
      'Error extracting token',
      context.client.send({
        method: 'PUT',
        path: 'sys/wrapping/unwrap',
        body: null,
        token: wrap.token,
        wrapTtl: '',
      }),
    );
    if (!next) throw new CommandError('Vault returned an empty secret');
    answer = next;
  }
  return answer;
}

/** @returns the exit code where the token could not be kept: it is shown then, lest it is lost */
async function store(context: CommandContext, answer: ApiResponse): Promise<number | undefined> {
  const { print } = context;
  try {
    const helper = await context.helper();
    helper.store(answer.auth?.client_token ?? '');
    return undefined;
  } catch (error) {
    if (!(error instanceof StoreError)) throw error;
    print.error(`Error storing token: ${error.message}`);
    print.error(
      'Authentication was successful, but the token was not persisted. The resulting\ntoken is shown below for your records.\n',
    );
    print.secret(answer);
    return 2;
  }
}

/** `login TOKEN`, `login -` and `login token=…` beside `key=value`. @throws UsageError */
function configOf(context: CommandContext, method: string, args: readonly string[]): Config {
  const [first, ...rest] = args;
  const words = method === 'token' && first !== undefined && !first.includes('=') ? [`token=${first}`, ...rest] : args;
  try {
    return textsOf(parseKeyValues(words, context));
  } catch (error) {
    if (!(error instanceof UsageError)) throw error;
    throw new UsageError(error.message.replace(/^Failed to parse K=V data/, 'Error parsing configuration'));
  }
}

function noteNotStored({ print }: CommandContext): void {
  print.error(
    wrapText(
      'The token was not stored in token helper. Set the VAULT_TOKEN environment variable or pass the token below with each request to Vault.',
    ),
  );
  print.error('');
}

function noteEnvironment({ print }: CommandContext): void {
  print.error(
    wrapText(
      'WARNING! The VAULT_TOKEN environment variable is set! The value of this variable will take precedence; if this is unwanted please unset VAULT_TOKEN or update its value accordingly.',
    ),
  );
  print.error('');
}

function wrapText(text: string): string {
  return text.replaceAll(/(.{1,78})(?: |$)/g, '$1\n').trimEnd();
}

export const loginCommands: readonly Command[] = [login];
