import { RequestError, badRequest, definePath, field, foldName, isAllowedFrom, returns } from '@coffer/sdk';
import { configOf } from './config.ts';
import { refusal } from './github.ts';
import type { Github } from './github.ts';
import { policiesOf } from './map.path.ts';

export const loginPath = definePath('login', {
  fields: { token: field.string('A personal access token with the scope read:org.', { secret: true }) },
  help: { synopsis: 'Authenticates with a GitHub personal access token.' },
  unauthenticated: true,
  login: true,
  update: {
    summary: 'Log in',
    response: returns.auth,
    handler: async (github: Github, { token }, { view, request }) => {
      const config = await configOf(view);
      const { parameters, organization } = config;
      // Said of the place alone, before anything is looked at.
      if (!isAllowedFrom(request.connection.remoteAddress, parameters.boundCidrs))
        throw new RequestError('permission-denied');
      if (!token || !/^[\x21-\x7e]+$/.test(token)) throw badRequest('missing token');
      const { login, teams } = await github.memberBy(request, config, token);
      return {
        login: {
          displayName: login,
          policies: [...parameters.policies, ...(await policiesOf(view, login, teams))],
          metadata: { username: login, org: organization },
          alias: { name: foldName(login) },
          groupAliases: teams,
          parameters,
          renewable: true,
          internal: { token: github.tokens.seal(token, [config.baseUrl]) },
          refusal,
        },
      };
    },
  },
});
