import type { PartContext, PluginCheckResult } from '@coffer/core-api';
import { encodeJson, parseFrozen } from '@coffer/core-records';
import { messageOf, within } from '@coffer/kernel';
import type { NodeAddress } from '@coffer/storage';
import { CHECK_CALL } from '../catalog.ts';
import type { Candidate, NodeResult } from './node-check.ts';
import type { Reported } from './probe.ts';

/** Longer than the limits of a start together, and shorter than the 60 s after which clients give up. */
const CALL_MS_MAX = 40_000;

export interface ClusterResult extends PluginCheckResult {
  /** Undefined if the plugin started on no node. */
  readonly reported: Reported | undefined;
}

const unknown = (cause: string): NodeResult => ({
  status: 'unknown',
  error: `the node is unreachable or sealed (${cause})`,
  missingEnv: [],
});

/** Runs on the active node, which alone knows all others. @param own the check of this node */
export async function checkOnAllNodes(
  { otherNodes, clock }: Pick<PartContext, 'otherNodes' | 'clock'>,
  candidate: Candidate,
  own: Promise<NodeResult>,
): Promise<ClusterResult> {
  const ask = (node: NodeAddress): Promise<NodeResult> =>
    within(clock, CALL_MS_MAX, new Error('timed out'), async (signal) => {
      return parseFrozen(await otherNodes.askNode(node, CHECK_CALL, encodeJson(candidate), signal)) as NodeResult;
    }).catch((error: unknown) => unknown(messageOf(error)));
  const nodes = await Promise.all([
    own.then((result) => ({ ...result, nodeId: otherNodes.nodeId })),
    ...otherNodes.list().map(async (node) => ({ ...(await ask(node)), nodeId: node.nodeId })),
  ]);
  for (const nodeId of otherNodes.missing?.() ?? []) nodes.push({ ...unknown('no heartbeat'), nodeId });
  const worst = (['failed', 'unknown'] as const).find((status) => nodes.some((node) => node.status === status));
  return { status: worst ?? 'ok', nodes, reported: nodes.find(({ reported }) => reported)?.reported };
}
