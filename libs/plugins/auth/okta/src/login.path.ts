import { isNoPassword, userName } from '@coffer/outside-login';
import { RequestError, badRequest, definePath, field, isAllowedFrom, returns } from '@coffer/sdk';
import { configOf, serverOf } from './config.ts';
import { mappedTo } from './mappings.path.ts';
import { refusal } from './okta.ts';
import type { Okta } from './okta.ts';

export const loginPath = definePath('login/:username+', {
  fields: {
    username: field.name('Name of the user.'),
    password: field.string('Password of the user.', { default: '', secret: true }),
    totp: field.string('TOTP passcode. Without one, Okta sends a push notification if it requires MFA.', {
      default: '',
      secret: true,
    }),
    provider: field.string("Provider of the MFA factor to use, such as 'OKTA' or 'GOOGLE'.", { default: '' }),
    nonce: field.string('Random string with which verify/<nonce> returns the number of a push challenge.', {
      default: '',
    }),
  },
  help: { synopsis: 'Authenticates with an Okta username and password.' },
  unauthenticated: true,
  login: true,
  update: {
    summary: 'Log in',
    response: returns.auth,
    handler: async (okta: Okta, { username, password, totp, provider, nonce }, { view, request, warn }) => {
      const config = await configOf(view);
      const { parameters } = config;
      // Said of the place alone, before any name is looked at.
      if (!isAllowedFrom(request.connection.remoteAddress, parameters.boundCidrs))
        throw new RequestError('permission-denied');
      const name = userName(username, false);
      if (name === '') throw badRequest('missing username');
      if (isNoPassword(password)) throw badRequest('missing password');
      const credentials = { username: name, password, passcode: totp, provider: provider.toUpperCase(), nonce };
      const user = await okta.authenticate(request, config, credentials);
      if (user.passwordExpiresSoon) warn('Your Okta password is in warning state and needs to be changed soon.');
      const { policies, groups } = await mappedTo(view, name, user.groups);
      return {
        login: {
          displayName: name,
          policies: [...parameters.policies, ...policies],
          metadata: { username: name, policies: policies.join(',') },
          alias: { name },
          groupAliases: groups,
          parameters,
          renewable: true,
          internal: {
            username: name,
            password: okta.passwords.seal(password, serverOf(config)),
            ...(user.skippedMfa && { skippedMfa: true }),
          },
          refusal,
        },
      };
    },
  },
});
