import { ApiError, ConnectionError } from '@coffer/api-client';
import type { V1StatefulSet } from '@kubernetes/client-node';
import type { Log } from '@coffer/kernel';
import type { Cluster, Stored } from '../cluster/cluster.ts';
import type { Member } from './members.ts';

const POD = { apiVersion: 'v1', kind: 'Pod' } as const;
const REVISION = 'controller-revision-hash';

/** How far pods are with what the resource says now. */
export interface Roll {
  /** Names of pods that are as they should be. */
  readonly updated: readonly string[];
  readonly outdated: readonly Member[];
}

export function rollOf({ metadata, status }: Stored<V1StatefulSet>, members: readonly Member[]): Roll | undefined {
  // The controller has not seen the newest version yet.
  if (status?.observedGeneration !== metadata.generation) return undefined;
  const isUpdated = ({ pod }: Member): boolean => pod.metadata.labels?.[REVISION] === status?.updateRevision;
  return {
    updated: members.filter(isUpdated).map(({ name }) => name),
    outdated: members.filter((member) => !isUpdated(member)),
  };
}

/**
 * The next pod that may be replaced: one that does not work, else a standby, the active node last; none while another
 * is away. Pods that have never served wait for no other: a mistake may keep all of them from starting.
 */
export function nextToReplace(
  { outdated }: Roll,
  members: readonly Member[],
  nodes: number,
  isInitialized: boolean,
): Member | undefined {
  if (members.some(({ isEnding }) => isEnding)) return undefined;
  const unused = outdated.find(({ isPending, isReady }) => isPending || (!isInitialized && !isReady));
  if (unused) return unused;
  const unwell = members.filter((member) => !member.isReady);
  if (unwell.length > 0) return outdated.find((member) => unwell.length === 1 && unwell.includes(member));
  if (members.length < nodes) return undefined;
  const standbys = outdated.filter(({ state }) => state === 'standby');
  return standbys.at(-1) ?? outdated[0];
}

/**
 * Replaces a pod: an active node hands over first, and is replaced at the next look, once another leads. Kubernetes
 * makes the new pod.
 *
 * @param token undefined: the node hands over when it is told to end
 */
export async function replace(
  member: Member,
  others: number,
  token: string | undefined,
  cluster: Cluster,
  log: Log,
): Promise<void> {
  const { namespace, name, uid } = member.pod.metadata;
  if (member.state === 'active' && others > 0 && token !== undefined) {
    log.info('stepping down the active node', { namespace, name });
    if (await handsOver(member, token)) return;
  }
  log.info('replacing a pod', { namespace, name, state: member.state });
  await cluster.remove(POD, { namespace, name }, uid);
}

/** @returns false where the node refuses: it hands over when it is told to end, too */
async function handsOver({ client }: Member, token: string): Promise<boolean> {
  try {
    await client.send({ method: 'PUT', path: 'sys/step-down', body: {}, token });
    return true;
  } catch (error) {
    if (error instanceof ApiError || error instanceof ConnectionError) return false;
    throw error;
  }
}
