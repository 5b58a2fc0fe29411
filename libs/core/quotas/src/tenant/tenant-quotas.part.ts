import { definePart } from '@coffer/core-define-part';
import { TenantQuotaService } from './tenant-quota-service.ts';
import { tenantQuotaPaths } from './tenant-quotas.path.ts';
import { tenantQuotaFull } from './tenant-quota.conditions.ts';

/** Limits the storage, mounts, namespaces, tokens and plugin processes of a namespace and its descendants. */
export const tenantQuotas = definePart({
  name: 'tenantQuotas',
  needs: [],
  uses: ['externalPlugins', 'leases', 'mounts', 'namespaces'],
  create: ({ log, ...deps }) => new TenantQuotaService({ ...deps, log: log.named('core').named('quotas') }),
  deactivate: (service) => service.deactivate(),
  stop: (service) => service.stop(),
  hooks: (service) => ({
    checkMountMove: (entry, to) => service.checkMove(entry, to),
    namespaceRemoved: (_, namespace) => service.forgetNamespace(namespace),
  }),
  conditions: [tenantQuotaFull],
  paths: tenantQuotaPaths,
});
