import { healthCondition } from '../conditions/node-subject.ts';
import type { NodeCondition } from '../conditions/node-subject.ts';

export const sealConditions: readonly NodeCondition[] = [
  healthCondition({
    code: 'node-sealed',
    severity: 'critical',
    scope: 'node',
    effect: 'The node serves no clients and does not vote.',
    remedy: 'Key holders unseal the node, each with one share. With auto-unseal, restart it.',
    runbook: 'operations/runbooks.md#a-node-is-sealed',
    fromHealth: ({ data, unavailability }) =>
      data.sealed && unavailability === 'sealed'
        ? { message: 'The node is sealed.', command: ['coffer operator unseal'] }
        : undefined,
  }),
];
