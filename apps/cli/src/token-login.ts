import type { Data } from '@coffer/api-types';
import { parseTruth } from '@coffer/kernel';
import type { ApiResponse } from '@coffer/api-client';
import { LoginError } from '@coffer/login-method';
import type { LoginSession } from '@coffer/login-method';
import type { CommandContext } from './command.ts';
import { withErrorPrefix } from './command-error.ts';
import type { ListedMethod } from './login-methods.ts';

const HELP = `Usage: {program} login TOKEN [CONFIG K=V...]

  The token auth method allows logging in directly with a token. This
  can be the root token, or one that was created by "token create". Without
  an argument, the token is read from a prompt:

      $ {program} login

  It can also be given on standard input:

      $ echo "$TOKEN" | {program} login -

Configuration:

  token=<string>
      The token to log in with.`;

/** Logs in with a token that is there already: the server tells what it is, and makes none. */
export const tokenLogin = (context: CommandContext): ListedMethod => ({
  defaultPath: 'token',
  help: HELP,
  async login(session) {
    const lookup = session.config.lookup === undefined ? true : parseTruth(String(session.config.lookup));
    if (lookup === undefined)
      throw new LoginError(
        `Failed to parse "lookup" as boolean: strconv.ParseBool: parsing "${String(session.config.lookup)}": invalid syntax`,
      );
    const token = await givenToken(session);
    if (!lookup || context.flags.bool('no-verify')) return { data: null, auth: unknownAuth(token) };
    const answer = await withErrorPrefix(
      'Error authenticating: error looking up token',
      context.client.send({ method: 'GET', path: 'auth/token/lookup-self', token, wrapTtl: '' }),
    );
    return { data: null, auth: authOf(token, answer?.data ?? {}) };
  },
});

/** @throws LoginError where there is none */
async function givenToken({ config, mayAsk, askHidden }: LoginSession): Promise<string> {
  const given = typeof config.token === 'string' ? config.token : undefined;
  if (given === undefined && !mayAsk) throw new LoginError("'token' not supplied and refusing to pull from stdin");
  const token = (given ?? (await askHidden('Token (will be hidden): '))).trim();
  if (token === '') throw new LoginError('a token must be passed to auth, please view the help for more information');
  return token;
}

type Auth = NonNullable<ApiResponse['auth']>;

/** Of a token that was not looked up, only the token is known. */
const unknownAuth = (token: string): Auth => ({
  client_token: token,
  accessor: '',
  policies: null,
  token_policies: null,
  identity_policies: null,
  metadata: null,
  orphan: false,
  entity_id: '',
  lease_duration: 0,
  renewable: false,
  mfa_requirement: null,
});

/** @param data of a token lookup */
export function authOf(token: string, data: Partial<Data<'GET auth/token/lookup-self'>>): Auth {
  const policies = data.policies ?? [];
  const identity = data.identity_policies ?? null;
  return {
    ...unknownAuth(typeof data.id === 'string' ? data.id : token),
    accessor: String(data.accessor ?? ''),
    policies: [...policies, ...(identity ?? [])],
    token_policies: policies,
    identity_policies: identity,
    metadata: data.meta ?? null,
    lease_duration: Number(data.ttl ?? 0),
    renewable: Boolean(data.renewable),
  };
}
