import type { V1Pod } from '@kubernetes/client-node';
import type { Log } from '@coffer/kernel';
import { ClusterFailure } from '../cluster/cluster.ts';
import type { Cluster, Place } from '../cluster/cluster.ts';

const REPOSITORY = 'localhost/coffer';
/** The default before 0.4.0. */
const SHORT_NAME = 'coffer';

/**
 * The image repository of clusters if `-image` is not set. An operator that itself runs the short name keeps it: the
 * workers have the image by that name, and a replaced pod would not start with another.
 *
 * @param self the operator's pod
 * @throws ClusterFailure
 */
export async function defaultRepository(cluster: Cluster, self: Place, log: Log): Promise<string> {
  try {
    // Its role allows `list`, but not `get`.
    const pods = await cluster.list<V1Pod>({ apiVersion: 'v1', kind: 'Pod' }, self.namespace, '');
    const containers = pods.find(({ metadata }) => metadata.name === self.name)?.spec?.containers ?? [];
    if (!containers.some(({ image }) => image?.startsWith(`${SHORT_NAME}:`))) return REPOSITORY;
    log.warn(`clusters run the image ${SHORT_NAME}, which workers may look up on Docker Hub: set COFFER_IMAGE`);
    return SHORT_NAME;
  } catch (error) {
    if (!(error instanceof ClusterFailure && error.status === 403)) throw error;
    log.warn(`the operator may not read its own pod, so clusters run the image ${REPOSITORY}: set COFFER_IMAGE`);
    return REPOSITORY;
  }
}
