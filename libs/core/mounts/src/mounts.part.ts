import { ROOT_NAMESPACE } from '@coffer/sdk';
import type { SystemView } from '@coffer/sdk';
import { definePart } from '@coffer/core-api';
import type { MountEntry, PartContext, Passwords } from '@coffer/core-api';
import { MountService } from './mount-service.ts';

/** The mount tables, and the engines that serve them. */
export const mounts = definePart({
  name: 'mounts',
  needs: ['router', 'identity', 'passwords', 'policies'],
  uses: ['events', 'leases', 'namespaces', 'quotas'],
  create: ({ router, identity, passwords, events, leases, namespaces, quotas, ...context }) =>
    new MountService({
      ...context,
      router,
      systemTtl: context.settings.systemTtl,
      log: context.log.named('core').named('mounts'),
      sendEvent: (transaction, entry, event) => events().send(transaction, entry, event),
      systemViewOf: (entry) => systemView(context, entry, passwords),
      forgetLogins: (transaction, accessor, namespace) => identity.forgetMount(transaction, accessor, namespace),
      moveQuotas: (transaction, { accessor, namespace }) => quotas().followMount(transaction, accessor, namespace.path),
      hasNamespace: (transaction, parent, name) => namespaces().hasChild(transaction, parent, name),
      refuseEnding: (transaction, namespace) => namespaces().refuseEnding(transaction, namespace),
      revokeLeases: (namespace, prefix) => leases().revokePrefix(namespace, prefix, { sync: true, force: false }),
    }),
  start: (service) => service.start(),
  activate: (service) => service.activate(),
  deactivate: (service) => service.deactivate(),
  stop: (service) => service.stop(),
});

function systemView(
  { settings, clusterId, apiAddress, isActive }: PartContext,
  entry: () => MountEntry,
  passwords: Passwords,
): SystemView {
  const { systemTtl } = settings;
  return {
    defaultLeaseTtlSeconds: () => entry().tuning.defaultLeaseTtlSeconds || systemTtl.defaultSeconds,
    maxLeaseTtlSeconds: () => entry().tuning.maxLeaseTtlSeconds || systemTtl.maxSeconds,
    clusterId,
    apiAddress: () => apiAddress,
    isActive,
    nodeIdentity: () => {
      if (entry().namespace.id === ROOT_NAMESPACE.id) return 'anywhere';
      return settings.namespacesUseNodeIdentity ? 'own-places' : 'never';
    },
    generatePassword: (policyName) => passwords.generate(entry().namespace, policyName),
  };
}
