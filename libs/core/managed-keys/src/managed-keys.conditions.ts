import type { ConditionType } from '@coffer/core-api';
import { ROOT_NAMESPACE } from '@coffer/sdk';
import type { ManagedKeyService } from './managed-key-service.ts';
import { allKeys, readRegistry } from './records.ts';

export const managedKeyFailing: ConditionType<ManagedKeyService> = {
  code: 'managed-key-failing',
  severity: 'warning',
  scope: 'node',
  effect: 'A standby forwards requests that need the key. On the active node, they fail with 503.',
  remedy: "Restore the node's access to the HSM or KMS: its log has the cause. The key is tested every 10 seconds.",
  runbook: 'operations/managed-keys.md#outages',
  detect: async ({ context, faults: { failing, untested } }) => {
    const keys = failing.size + untested.size > 0 ? await allKeys(readRegistry(context.barrier, ROOT_NAMESPACE)) : [];
    return keys.flatMap(({ id, type, name }) => {
      const isUnknown = !failing.has(id);
      const message = `The managed key ${name} ${isUnknown ? 'is still being tested' : 'cannot sign'} on this node.`;
      return isUnknown && !untested.has(id) ? [] : { path: `sys/managed-keys/${type}/${name}`, message, isUnknown };
    });
  },
};
