import { badRequest, definePath, field, requestedTtlField, withRequestedTtl } from '@coffer/sdk';
import type { Response } from '@coffer/sdk';
import { leaseConfig } from './lease-config.path.ts';
import type { Rabbitmq } from './rabbitmq.ts';
import { roles } from './role.ts';
import { makeUser, sharedUser, userSecret } from './user.ts';

export const credsPath = definePath('creds/:name', {
  fields: { name: field.name('Name of the role.', { word: true }), ttl: requestedTtlField },
  limitedBy: ['roles/:name', 'config/lease'],
  issues: 'lease',
  help: { synopsis: 'Generates a RabbitMQ user that is deleted when its lease expires.' },
  secretAnswer: true,
  read: {
    summary: 'Username and password of a new user',
    runs: 'active',
    handler: async (rabbitmq: Rabbitmq, { name, ttl }, context): Promise<Response> => {
      const role = await roles.get(context.view, name);
      if (!role) throw badRequest(`unknown role: ${name}`);
      const terms = await leaseConfig.get(context.view);
      const sharing = { name, role, isShared: role.isSharedPerEntity };
      const response = await sharedUser.answer(rabbitmq, sharing, context, async (own) => {
        const { user, password } = await makeUser(rabbitmq, name, role, own);
        return { data: { username: user.username, password }, secret: userSecret.grant(user, terms) };
      });
      return withRequestedTtl(response, ttl, context);
    },
  },
});
