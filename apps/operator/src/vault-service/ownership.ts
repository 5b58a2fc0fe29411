import type { KubernetesObject, V1Pod } from '@kubernetes/client-node';
import type { Cluster, Place } from '../cluster/cluster.ts';
import { labelsOf } from './names.ts';
import { PlanError } from './plan.ts';

/**
 * To apply an object is to take it over, and to have it deleted with the resource. Labels tell ours from others: owners
 * are lost where a cluster is restored, or deleted with `--cascade=orphan`.
 *
 * @throws PlanError where somebody else has an object of such a name, ClusterFailure
 */
export async function checkNamesFree(
  cluster: Cluster,
  owner: Place,
  objects: readonly KubernetesObject[],
): Promise<void> {
  const labels = Object.entries(labelsOf(owner));
  for (const { apiVersion = '', kind = '', metadata } of objects) {
    const name = metadata?.name ?? '';
    const there = await cluster.read({ apiVersion, kind }, { namespace: owner.namespace, name });
    if (there && labels.some(([key, value]) => there.metadata.labels?.[key] !== value))
      throw new PlanError(
        'NameTaken',
        `metadata.name: ${kind} ${name} is not owned by this resource: give the VaultService another name`,
      );
  }
}

/** Any pod may have the labels of a cluster. Only those of its StatefulSet get its tokens, and are replaced. */
export const isNodeOf = ({ name }: Place, { metadata }: V1Pod): boolean =>
  metadata?.ownerReferences?.some((owner) => owner.kind === 'StatefulSet' && owner.name === name) ?? false;
