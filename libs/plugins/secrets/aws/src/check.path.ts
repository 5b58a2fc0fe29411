import { GetCallerIdentityCommand } from '@aws-sdk/client-sts';
import { definePath } from '@coffer/sdk';
import type { Response } from '@coffer/sdk';
import type { Aws } from './aws.ts';

export const checkPath = definePath('check', {
  fields: {},
  help: { synopsis: 'Says whether AWS answers, and whom it takes the mount for. It changes nothing.' },
  update: {
    summary: 'Try the access',
    handler: async (aws: Aws, _fields, { request }): Promise<Response> => {
      const { Arn: arn } = await aws.sts('Error asking who the mount is', request.signal, (sts, options) =>
        sts.send(new GetCallerIdentityCommand({}), options),
      );
      return { data: { arn } };
    },
  },
});
