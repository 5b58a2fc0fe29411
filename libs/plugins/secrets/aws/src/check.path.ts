import { GetCallerIdentityCommand } from '@aws-sdk/client-sts';
import { definePath, returns, schema } from '@coffer/sdk';
import type { Aws } from './aws.ts';

const checkResponse = returns.data({
  arn: schema.string('The identity that the credentials belong to.').optional(),
});

export const checkPath = definePath('check', {
  fields: {},
  help: { synopsis: 'Tests that AWS is reachable, and returns the caller identity of the mount. Changes nothing.' },
  effect: 'ordinary',
  update: {
    summary: 'Test the credentials',
    response: checkResponse,
    handler: async (aws: Aws, _fields, { request }) => {
      const { Arn: arn } = await aws.sts('Error getting the caller identity', request.signal, (sts, options) =>
        sts.send(new GetCallerIdentityCommand({}), options),
      );
      return { data: { arn } };
    },
  },
});
