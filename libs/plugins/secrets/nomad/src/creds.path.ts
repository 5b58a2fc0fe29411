import { badRequest, definePath, field, requestedTtlField, withRequestedTtl } from '@coffer/sdk';
import type { Response } from '@coffer/sdk';
import { leaseTermsOf } from './lease.path.ts';
import type { Nomad } from './nomad.ts';
import { roles } from './role.path.ts';
import { createToken, tokenSecret } from './token.ts';

export const credsPath = definePath('creds/:name', {
  fields: { name: field.name('Name of the role.', { word: true }), ttl: requestedTtlField },
  limitedBy: ['role/:name', 'config/lease'],
  issues: 'lease',
  help: { synopsis: 'Generates a Nomad token that is revoked when its lease expires.' },
  secretAnswer: true,
  read: {
    summary: 'A new token',
    runs: 'active',
    handler: async (nomad: Nomad, { name, ttl }, context): Promise<Response> => {
      const role = await roles.get(context.view, name);
      if (!role) throw badRequest(`role "${name}" not found`);
      const terms = await leaseTermsOf(context.view);
      // Fails before Nomad is asked if the caller could get no lease.
      context.leaseTerms(terms);
      const { accessorId, secretId, server } = await createToken(nomad, name, role, context);
      const secret = tokenSecret.grant({ accessorId, server }, terms);
      return withRequestedTtl({ data: { secret_id: secretId, accessor_id: accessorId }, secret }, ttl, context);
    },
  },
});
