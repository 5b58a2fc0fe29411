import { definePart } from '@coffer/core-define-part';
import { internalAddressesPath } from './internal-addresses.path.ts';
import { NamespaceService } from './namespace-service.ts';
import { namespacePaths } from './namespaces.path.ts';

/** Namespaces: each has mounts, policies, tokens and identities of its own. */
export const namespaces = definePart({
  name: 'namespaces',
  needs: ['mounts', 'router'],
  uses: ['events', 'identity', 'mfa', 'quotas', 'secretRotations', 'sync', 'tenantQuotas'],
  create: ({ barrier, log, events, identity, mfa, quotas, secretRotations, sync, tenantQuotas, ...context }) =>
    new NamespaceService({
      ...context,
      initialQuota: (tx, parent) => tenantQuotas().initialQuota(tx, parent),
      checkDeletion: async (namespace) => {
        await context.mounts.checkClear(namespace);
        await sync().checkNamespaceDeletion(namespace);
        await secretRotations().requireNone(namespace);
      },
      beforeClear: (namespace) => identity().removeAncestorMembers(namespace),
      gone: async (tx, namespace) => {
        const { path } = namespace;
        await mfa().forgetNamespace(tx, namespace);
        await quotas().forgetNamespace(tx, path);
        tenantQuotas().forgetNamespace(namespace);
        await events().forgetNamespace(tx, path);
      },
      backend: barrier,
      log: log.named('core').named('namespaces'),
    }),
  activate: (service) => service.activate(),
  deactivate: (service) => service.deactivate(),
  stop: (service) => service.stop(),
  paths: [...namespacePaths, internalAddressesPath],
});
