import { badRequest, definePath, field, requestedTtlField, withRequestedTtl } from '@coffer/sdk';
import type { Response } from '@coffer/sdk';
import type { Consul } from './consul.ts';
import { NO_LEGACY_TOKENS, roles } from './role.ts';
import { makeToken, sharedToken, tokenSecret } from './token.ts';

export const credsPath = definePath('creds/:role', {
  fields: { role: field.name('Name of the role.', { word: true }), ttl: requestedTtlField },
  limitedBy: ['roles/:role'],
  issues: 'lease',
  help: { synopsis: 'Generates a Consul token that is revoked when its lease expires.' },
  secretAnswer: true,
  read: {
    summary: 'A new token',
    runs: 'active',
    handler: async (consul: Consul, { role: name, ttl }, context): Promise<Response> => {
      const role = await roles.get(context.view, name);
      if (!role) throw badRequest(`role "${name}" not found`);
      if (role.legacyPolicy) throw badRequest(NO_LEGACY_TOKENS);
      const { isSharedPerEntity: isShared, ttlSeconds, maxTtlSeconds } = role;
      const response = await sharedToken.answer(consul, { name, role, isShared }, context, async (own) => {
        const { token, secretId } = await makeToken(consul, name, role, own);
        return {
          data: {
            token: secretId,
            accessor: token.accessor,
            local: role.isLocal,
            consul_namespace: role.consulNamespace,
            partition: role.partition,
          },
          secret: tokenSecret.grant(token, { ttlSeconds, maxTtlSeconds }),
        };
      });
      return withRequestedTtl(response, ttl, context);
    },
  },
});
