import { ROTATION_CONFIG_KEY } from '@coffer/core-system';
import type { RotationConfig } from '@coffer/core-system';
import { ROOT_NAMESPACE } from '@coffer/sdk';
import type { NodeCondition } from '../conditions/node-subject.ts';
import { ROTATION_GRACE_MS, productionCheck } from '../conditions/production-check.ts';

export const sealChecks: readonly NodeCondition[] = [
  productionCheck('root-recovery', 'cluster', 'keys-and-recovery', {
    title: 'Unseal or recovery keys exist to generate a root token',
    effect: "If the administrators' login breaks, nobody can regain access.",
    remedy: 'Create recovery keys, verify them as the command says, and give each to a different person.',
    detect: async ({ node }) => {
      const command = ['coffer operator rotate-keys', '-init', '-target=recovery', '-verify'] as const;
      const { lacksRecoveryKey } = await node.sealStatus();
      return lacksRecoveryKey ? [{ message: 'The cluster has no recovery keys.', command }] : [];
    },
  }),
  productionCheck('key-shares', 'cluster', 'keys-and-recovery', {
    title: 'No single key share is enough to generate a root token',
    effect: 'One key holder can take over the cluster.',
    remedy: 'Run coffer operator rekey with a threshold of at least 2; with auto-unseal, add -target=recovery.',
    detect: async ({ node }) => ((await node.sealStatus()).threshold === 1 ? [{ message: 'The threshold is 1.' }] : []),
  }),
  productionCheck('barrier-rotation', 'cluster', 'certificates-and-rotation', {
    title: 'The barrier key is not overdue for rotation',
    effect: 'The key stays in use for longer than configured.',
    remedy: 'Rotate the key, and make sure that sys/rotate/config has enabled=true.',
    detect: async ({ life, parts }) => {
      const { router, barrier } = life.unsealed();
      const config = await router
        .mount(ROOT_NAMESPACE, 'sys/')
        ?.context.view.getJson<RotationConfig>(ROTATION_CONFIG_KEY);
      if (!config?.intervalSeconds) return [];
      const dueMs = barrier.keyStatus().installTimeMs + config.intervalSeconds * 1000;
      if (parts.clock.nowMs() < dueMs + ROTATION_GRACE_MS) return [];
      return [
        { message: `The rotation was due at ${new Date(dueMs).toISOString()}.`, command: ['coffer operator rotate'] },
      ];
    },
  }),
];
