import type { Finding } from '../cluster/conditions.ts';
import type { Place } from '../cluster/cluster.ts';
import type { Member, MemberState } from './members.ts';
import { API_PORT, selectorOf } from './names.ts';
import type { Roll } from './roll.ts';
import type { VaultServiceStatus } from './vault-service.ts';

/** What a look at the nodes says about the cluster. */
export function statusOf(
  place: Place,
  members: readonly Member[],
  roll: Roll | undefined,
  wasInitialized: boolean,
): Omit<VaultServiceStatus, 'conditions' | 'observedGeneration' | 'backupSchedule' | 'version'> {
  const those = (state: MemberState): readonly string[] =>
    members.filter((member) => member.state === state).map(({ name }) => name);
  const [active = ''] = those('active');
  return {
    phase: 'Running',
    initialized: wasInitialized || members.some(({ state }) => ['active', 'standby', 'sealed'].includes(state)),
    serviceName: place.name,
    clientPort: API_PORT,
    vaultStatus: { active, standby: those('standby'), sealed: those('sealed') },
    updatedNodes: roll?.updated ?? [],
    nodes: members.length,
    labelSelector: selectorOf(place),
  };
}

/** Whether clients are served, and by as many nodes as there should be. */
export function readiness(place: Place, members: readonly Member[], nodes: number, roll: Roll | undefined): Finding {
  const type = 'Ready';
  const ready = members.filter(({ isReady }) => isReady);
  const counts = `${String(ready.length)} of ${String(nodes)} nodes are ready`;
  const others = members.filter(({ isReady }) => !isReady).map(describeMember);
  // Only the StatefulSet hears why Kubernetes refuses a pod: by a quota, or a standard of security.
  const where = `see \`kubectl describe statefulset ${place.name} -n ${place.namespace}\``;
  const missing = members.length < nodes ? [`${String(nodes - members.length)} have no pod: ${where}`] : [];
  const message = [counts, ...others, ...missing].join('; ');
  if (members.some(({ state }) => state === 'secondary'))
    return { type, status: 'False', reason: 'DRSecondary', message };
  if (!members.some(({ state }) => state === 'active'))
    return { type, status: 'False', reason: 'NoActiveNode', message };
  if (ready.length < nodes) return { type, status: 'False', reason: 'NodesMissing', message };
  if (!roll || roll.outdated.length > 0) return { type, status: 'True', reason: 'Updating', message };
  return { type, status: 'True', reason: 'AllServe', message };
}

function describeMember({ name, state, pod: { status } }: Member): string {
  const reason =
    status?.containerStatuses?.find((container) => container.state?.waiting)?.state?.waiting?.reason ??
    status?.conditions?.find((condition) => condition.type === 'PodScheduled' && condition.status === 'False')?.reason;
  return state === 'silent' && reason ? `${name} is not running (${reason})` : `${name} is ${state}`;
}
