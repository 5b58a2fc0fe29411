import { ROOT_NAMESPACE } from '@coffer/sdk';
import type { SystemView } from '@coffer/sdk';
import {
  MountView,
  OPENED_ADDRESSES_PREFIX,
  ReadOnlyMountView,
  definePart,
  openedAddresses,
  readDataFormat,
  tenantOf,
} from '@coffer/core-api';
import type { MountEntry, PartContext, Passwords, Router } from '@coffer/core-api';
import { MountService } from './mount-service.ts';
import { claimWellKnown } from './well-known.ts';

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
      systemViewOf: (entry) => systemView(context, entry, passwords, router),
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

const ALL_ADDRESSES = ['0.0.0.0/0', '::/0'];

function systemView(
  { barrier, settings, clusterId, apiAddress, isActive }: PartContext,
  entry: () => MountEntry,
  passwords: Passwords,
  router: Router,
): SystemView {
  const { systemTtl } = settings;
  return {
    defaultLeaseTtlSeconds: () => entry().tuning.defaultLeaseTtlSeconds || systemTtl.defaultSeconds,
    maxLeaseTtlSeconds: () => entry().tuning.maxLeaseTtlSeconds || systemTtl.maxSeconds,
    clusterId,
    dataFormat: (view) => readDataFormat(MountView.storeOf(view)),
    apiAddress: () => apiAddress,
    isActive,
    nodeIdentity: () => {
      if (entry().namespace.id === ROOT_NAMESPACE.id) return 'anywhere';
      return settings.namespacesUseNodeIdentity ? 'own-places' : 'never';
    },
    tenant: () => tenantOf(entry().namespace),
    openedAddresses: async () => {
      if (entry().namespace.id === ROOT_NAMESPACE.id) return ALL_ADDRESSES;
      return (await openedAddresses.get(new ReadOnlyMountView(barrier, OPENED_ADDRESSES_PREFIX)))?.blocks ?? [];
    },
    claimWellKnown: (view, places) => claimWellKnown(router, entry(), view, places),
    generatePassword: (policyName) => passwords.generate(entry().namespace, policyName),
  };
}
