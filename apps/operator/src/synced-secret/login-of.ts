import type { ClientSettings } from '@coffer/api-client';
import { AccessFailure } from '@coffer/workload-access';
import type { WorkloadLogin } from '@coffer/workload-access';
import type { Stored } from '../cluster/cluster.ts';
import type { SyncedSecret } from './synced-secret.ts';

/**
 * As whom, and where, a resource has the operator log in.
 *
 * @param server of resources that name none
 * @throws AccessFailure where another server would get a token for the API server: it could use it there
 */
export function loginOf({ spec, metadata }: Stored<SyncedSecret>, server: ClientSettings): WorkloadLogin {
  const { address, audience = '', caCert, namespace, mountPath = 'kubernetes', role } = spec;
  if (address !== undefined && audience === '')
    throw new AccessFailure(
      'mistake',
      'spec.audience is required when spec.address is set: without it, the token would be valid for the Kubernetes API server',
    );
  return {
    workload: { namespace: metadata.namespace, serviceAccount: spec.serviceAccountName ?? 'default' },
    role,
    mountPath,
    audience,
    server: {
      ...server,
      address: address ?? server.address,
      ...(caCert && { caCertPem: caCert }),
      namespace: namespace ? `${namespace.replace(/^\/+|\/+$/g, '')}/` : server.namespace,
    },
  };
}
