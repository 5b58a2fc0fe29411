import { definePart } from '@coffer/core-define-part';
import { forgetPath, importPath } from './import.path.ts';
import { leaseDependents } from './lease-dependents.ts';
import { rightOf } from './lease-rights.ts';
import { LeaseService } from './lease-service.ts';
import { leasePaths } from './leases.path.ts';
import { leaseRecordKinds } from './record-kinds.ts';
import { revocationFailing, revocationUnconfirmed } from './revocation.conditions.ts';
import { revokeUnauthorizedPath } from './revoke-unauthorized.path.ts';

/** Ends secrets and tokens when they are due. */
export const leases = definePart({
  name: 'leases',
  needs: ['mounts'],
  uses: ['authorizer', 'identity', 'namespaces', 'quotas', 'router', 'tokens'],
  create: ({
    authorizer,
    identity,
    barrier,
    transactor,
    clock,
    random,
    log,
    meter,
    mounts,
    namespaces,
    quotas,
    router,
    tokens,
    ...context
  }) =>
    new LeaseService({
      backend: barrier,
      transactor,
      clock,
      random,
      router,
      namespaces,
      quotas,
      log: log.named('core').named('leases'),
      awaken: (namespace) => mounts.awaken(namespace),
      meter,
      effects: context.effects,
      ownClusterId: context.ownClusterId,
      irrevocableSecondsMax: context.settings.irrevocableLeaseSecondsMax,
      endToken: (saltedId) => tokens().revokeTree(saltedId),
      hasToken: async (saltedId) => (await tokens().revocable.bySaltedId(saltedId)) !== undefined,
      tokenOf: (saltedId) => tokens().revocable.bySaltedId(saltedId),
      lastRenewalOf: (reader, saltedId) => tokens().lastRenewalOf(reader, saltedId),
      rightOf: (lease) => rightOf({ backend: barrier, authorizer, identity, tokens }, lease),
      treeOf: (saltedId) => tokens().treeOf(saltedId),
      saltedIdOf: (token) => tokens().saltedIdOf(token),
    }),
  start: (service) => service.start(),
  activate: (service) => service.holders.backfill.activate(),
  background: { 'token-expiry': (service) => service.startQueue(), 'lease-expiry': (service) => service.activate() },
  deactivate: (service) => service.deactivate(),
  stop: (service) => service.stop(),
  dependents: (_, search) => leaseDependents(search),
  records: leaseRecordKinds,
  conditions: [revocationFailing, revocationUnconfirmed],
  paths: [...leasePaths, revokeUnauthorizedPath, importPath, forgetPath],
});
