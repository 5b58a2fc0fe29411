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
    handler: async (aws: Aws, _fields, { request }) => ({ data: { arn: await aws.askCallerArn(request.signal) } }),
  },
});
