import { isNoPassword, userName } from '@coffer/outside-login';
import {
  NO_TOKEN_PARAMETERS,
  RequestError,
  badRequest,
  configGrants,
  definePath,
  field,
  foldName,
  isAllowedFrom,
  mappedGrant,
  returns,
  storedGrants,
} from '@coffer/sdk';
import type { LoginGrant, ReadableView } from '@coffer/sdk';
import { configs, serverOf } from './config.ts';
import type { Config } from './config.ts';
import { refusal } from './radius.ts';
import type { Radius } from './radius.ts';
import { users } from './users.path.ts';

/** What a user gets here, beside what all tokens of the mount have. */
export async function policiesOf(view: ReadableView, config: Config, username: string): Promise<readonly string[]> {
  return (await users.get(view, foldName(username)))?.policies ?? config.unregisteredUserPolicies;
}

export const loginPath = definePath('login/:urlusername*', {
  fields: {
    urlusername: field.string('Name of the user, in the path.', { default: '' }),
    username: field.string('Name of the user, in the body.', { default: '' }),
    password: field.string('Password of the user.', { default: '', secret: true }),
  },
  help: { synopsis: 'Authenticates with a username and password against the RADIUS server.' },
  unauthenticated: true,
  login: true,
  update: {
    summary: 'Log in',
    response: returns.auth,
    handler: async (radius: Radius, fields, { view, request }) => {
      const config = await configs.get(view);
      if (!config) throw badRequest('radius backend not configured');
      const { parameters } = config;
      // Said of the place alone, before any name is looked at.
      if (!isAllowedFrom(request.connection.remoteAddress, parameters.boundCidrs))
        throw new RequestError('permission-denied');
      // Case may matter to the server.
      const username = userName(fields.username || fields.urlusername, true);
      const { password } = fields;
      if (username === '') throw badRequest('username cannot be empty');
      if (isNoPassword(password)) throw badRequest('password cannot be empty');
      await radius.prove(request, config, { username, password });
      const policies = await policiesOf(view, config, username);
      return {
        login: {
          displayName: username,
          policies: [...parameters.policies, ...policies],
          metadata: { username, policies: policies.join(',') },
          alias: { name: username },
          parameters,
          renewable: true,
          internal: { username, password: radius.passwords.seal(password, serverOf(config)) },
          refusal,
        },
      };
    },
  },
});

/** See `AuthMethodType.loginGrants`. */
export async function* loginGrants(_: unknown, view: ReadableView, path?: string): AsyncIterable<LoginGrant> {
  const config = await configs.get(view);
  const parameters = config?.parameters ?? NO_TOKEN_PARAMETERS;
  if (config) yield* configGrants(path, mappedGrant(parameters, config.unregisteredUserPolicies));
  yield* storedGrants(view, path, { type: 'user', records: users, folder: 'users/' }, ({ policies }, name) => ({
    ...mappedGrant(parameters, policies),
    alias: { name },
  }));
}
