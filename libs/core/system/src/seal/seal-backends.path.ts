import { defineCorePath } from '@coffer/core-define-part';
import type { PathDeclaration } from '@coffer/sdk';
import type { NodeOperations, SealBackends } from '../node-operations.ts';

const timeOf = (ms: number): string => new Date(ms).toISOString();

function sealBackendData({ backends, fullyWrapped }: SealBackends): Record<string, unknown> {
  const since = backends.flatMap(({ unhealthySinceMs }) => unhealthySinceMs ?? []);
  return {
    healthy: since.length === 0,
    ...(since.length === 0 ? {} : { unhealthy_since: timeOf(Math.min(...since)) }),
    fully_wrapped: fullyWrapped,
    backends: backends.map(({ name, disabled, unhealthySinceMs, unhealthyReason }) => ({
      name,
      healthy: unhealthySinceMs === undefined,
      configured: true,
      disabled,
      ...(unhealthySinceMs === undefined ? {} : { unhealthy_since: timeOf(unhealthySinceMs) }),
      ...(unhealthyReason === undefined ? {} : { error: unhealthyReason }),
    })),
  };
}

/** `sys/seal-backend-status`: whether what unseals this node is there. */
export function sealBackendPaths(node: Pick<NodeOperations, 'sealServices'>): readonly PathDeclaration<unknown>[] {
  return [
    defineCorePath('seal-backend-status', {
      fields: {},
      help: { synopsis: 'Returns the health of each auto-unseal backend, as seen by this node.' },
      unauthenticated: true,
      whileSealed: true,
      neverWrapped: true,
      read: {
        summary: 'Read the seal backend status',
        runs: 'local',
        handler: async () => {
          const backends = await node.sealServices.backends();
          return {
            bare: true,
            data: sealBackendData(backends),
          };
        },
      },
    }),
  ];
}
