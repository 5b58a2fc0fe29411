import { GetCallerIdentityCommand } from '@aws-sdk/client-sts';
import { definePath } from '@coffer/sdk';
import type { Response } from '@coffer/sdk';
import type { Aws } from './aws.ts';

export const checkPath = definePath('check', {
  fields: {},
  help: { synopsis: 'Tests that AWS is reachable, and returns the caller identity of the mount. Changes nothing.' },
  effect: 'ordinary',
  update: {
    summary: 'Test the credentials',
    handler: async (aws: Aws, _fields, { request }): Promise<Response> => {
      const { Arn: arn } = await aws.sts('Error getting the caller identity', request.signal, (sts, options) =>
        sts.send(new GetCallerIdentityCommand({}), options),
      );
      return { data: { arn } };
    },
  },
});
