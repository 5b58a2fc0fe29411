import { missingVariables } from '@coffer/kubernetes-api';
import { badRequest, definePath } from '@coffer/sdk';
import type { Response } from '@coffer/sdk';
import type { Cluster } from './cluster.ts';

export const checkPath = definePath('check', {
  fields: {},
  help: {
    synopsis: 'Tells whether the cluster answers.',
    description: 'Reading says whether the server runs in a pod, and so knows its cluster without a configuration.',
  },
  read: {
    summary: 'Whether kubernetes_host may be left out',
    handler: ({ environment }: Cluster): Response => {
      const missing = missingVariables(environment);
      if (missing.length > 0) throw badRequest(`Missing environment variables: ${missing.join(', ')}`);
      return { status: 204 };
    },
  },
  update: {
    summary: 'Try the connection, and change nothing',
    handler: async (cluster: Cluster, _fields, { request }): Promise<undefined> => {
      await cluster.ask('error asking for its version', { method: 'GET', path: '/version', signal: request.signal });
    },
  },
});
