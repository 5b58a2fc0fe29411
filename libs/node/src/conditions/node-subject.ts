import type { ConditionInfo, ConditionType, Finding } from '@coffer/core-api';
import { readHealth } from '@coffer/core-system';
import type { Health, NodeOperations } from '@coffer/core-system';
import type { NodeParts } from '../node-parts.ts';
import type { ServiceLifecycle } from '../service-lifecycle.ts';
import type { NodeSnapshots } from '../snapshots/cluster-snapshots.ts';

/** What conditions of the node inspect. The node may be sealed, or belong to a secondary. */
export interface NodeSubject {
  readonly node: NodeOperations;
  readonly parts: NodeParts;
  readonly life: ServiceLifecycle;
  readonly snapshots: NodeSnapshots | undefined;
}

type FromHealth = (health: Health) => Finding | undefined;

export interface NodeCondition extends ConditionType<NodeSubject> {
  /** Detects it for a caller without a token, from what `sys/health` tells everyone. */
  readonly fromHealth?: FromHealth;
}

/** A condition about which `sys/health` tells all that is known. */
export const healthCondition = (type: ConditionInfo & { readonly fromHealth: FromHealth }): NodeCondition => ({
  ...type,
  detect: async ({ node, parts }) => {
    const finding = type.fromHealth(await readHealth(node, parts.clock.nowMs()));
    return finding ? [finding] : [];
  },
});
