import { missingVariables } from '@coffer/kubernetes-api';
import { badRequest, definePath, returns } from '@coffer/sdk';
import type { Response } from '@coffer/sdk';
import type { Cluster } from './cluster.ts';

export const checkPath = definePath('check', {
  fields: {},
  help: {
    synopsis: 'Checks the connection to the Kubernetes API server.',
    description:
      'A read reports whether Coffer runs in a pod, and can therefore find the API server without configuration.',
  },
  effect: 'ordinary',
  target: false,
  read: {
    summary: 'Whether kubernetes_host may be left out',
    handler: ({ environment }: Cluster): Response => {
      const missing = missingVariables(environment);
      if (missing.length > 0) throw badRequest(`Missing environment variables: ${missing.join(', ')}`);
      return { status: 204 };
    },
  },
  update: {
    summary: 'Test the connection',
    response: returns.empty,
    handler: async (cluster: Cluster, _fields, { request }): Promise<undefined> => {
      await cluster.ask('error reading the API server version', {
        method: 'GET',
        path: '/version',
        signal: request.signal,
      });
    },
  },
});
