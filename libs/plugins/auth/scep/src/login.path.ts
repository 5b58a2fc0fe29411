import { equalInConstantTime, loopShare } from '@coffer/kernel';
import { RequestError, badRequest, definePath, field, isAllowedFrom, returns } from '@coffer/sdk';
import type { MountContext } from '@coffer/sdk';
import { digestOf, roles } from './roles.path.ts';

const refusal = (): RequestError => new RequestError('invalid-credentials', 'invalid challenge');

export const loginPath = definePath('login', {
  fields: {
    name: field.lowerCaseString('Name of the role. Defaults to the first one that matches.'),
    challenge: field.string('The challenge password of the CSR.', { secret: true }),
  },
  help: { synopsis: 'Checks a challenge for a PKI mount. Clients cannot call it.' },
  unauthenticated: true,
  login: true,
  update: {
    summary: 'Log in',
    response: returns.auth,
    handler: async (_: MountContext, { name: wanted, challenge = '' }, { view, request }) => {
      // A delegated login is a trial: its token never reaches the client.
      if (!request.isTrial) throw badRequest('the scep auth method accepts only logins that a PKI mount delegates');
      for (const name of wanted ? [wanted] : await roles.list(view)) {
        await loopShare();
        const role = await roles.get(view, name);
        if (!role || !equalInConstantTime(digestOf(role.salt, challenge), role.digest)) continue;
        if (!isAllowedFrom(request.connection.remoteAddress, role.parameters.boundCidrs)) continue;
        return {
          login: {
            displayName: role.displayName,
            subject: name,
            role: name,
            policies: role.parameters.policies,
            metadata: { role: name },
            alias: { name },
            parameters: { ...role.parameters, type: 'batch' as const },
            renewable: false,
            internal: {},
            refusal,
          },
        };
      }
      throw refusal();
    },
  },
});
