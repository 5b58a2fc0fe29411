import { ROOT_NAMESPACE } from '@coffer/sdk';
import type { SystemView } from '@coffer/sdk';
import { definePart } from '@coffer/core-define-part';
import {
  MountView,
  OPENED_ADDRESSES_PREFIX,
  ReadOnlyMountView,
  openedAddresses,
  pauseError,
  pauseWarning,
  readDataFormat,
  takeoverError,
  tenantOf,
  warningOf,
} from '@coffer/core-records';
import type { Identity, MountEntry, PartContext, Passwords, Router } from '@coffer/core-api';
import { sharedAccount } from './accounts/shared-account.conditions.ts';
import { hasLease } from './has-lease.ts';
import { importHoldPaths } from './import-hold.path.ts';
import { mountDependents } from './mount-dependents.ts';
import { storagePrefixOf } from './mount-record.ts';
import { MountService } from './mount-service.ts';
import { mountRecordKinds } from './record-kinds.ts';
import { isRestrictingPolicy, restrictingGroupBeyond } from './restricting-group.ts';
import { claimWellKnown } from './well-known.ts';
import { mountTainted, mountUnavailable, taskFailing } from './mount-failure.conditions.ts';
import { importHold, importLeftBehind, rotationPostponed } from './mount-pause.conditions.ts';

/** The mount tables, and the engines that serve them. */
export const mounts = definePart({
  name: 'mounts',
  needs: ['router', 'externalPlugins', 'identity', 'managedKeys', 'passwords', 'policies'],
  uses: ['audit', 'events', 'leases', 'mfa', 'namespaces', 'tokens'],
  create: ({ router, identity, passwords, events, leases, namespaces, ...context }) =>
    new MountService({
      ...context,
      router,
      systemTtl: context.settings.systemTtl,
      log: context.log.named('core').named('mounts'),
      sendEvent: (transaction, entry, event) => events().send(transaction, entry, event),
      systemViewOf: (entry) => {
        const system = systemView(context, entry, { passwords, router, identity });
        const managedKeys = context.managedKeys.forMount(entry, () => storagePrefixOf(entry()));
        return {
          ...system,
          managedKeys,
          hasLease: (matches) => hasLease(leases(), entry(), matches),
          isRestrictingPolicy: (...asked) => isRestrictingPolicy(context.policies, entry().namespace, ...asked),
          restrictingGroupBeyond: (...asked) => {
            const services = { identity, policies: context.policies, mfa: context.mfa(), tokens: context.tokens() };
            return restrictingGroupBeyond(services, entry(), ...asked);
          },
          databasePlugins: context.externalPlugins.databasesFor(entry, system),
        };
      },
      requireTokenKey: (namespace, name) => identity.requireTokenKey(namespace, name),
      forgetLogins: (transaction, accessor, namespace) => identity.forgetMount(transaction, accessor, namespace),
      hasNamespace: (transaction, parent, name) => namespaces().hasChild(transaction, parent, name),
      refuseEnding: (transaction, namespace) => namespaces().refuseEnding(transaction, namespace),
      revokeLeases: async (namespace, prefix) => {
        // Batch tokens have no lease that would end them.
        if (prefix.startsWith('auth/'))
          await context.transactor.run((tx) => context.tokens().withdrawals.withdrawMount(tx, namespace, prefix));
        return leases().revokePrefix(namespace, prefix, { sync: true, force: false, dropHeld: true });
      },
      hasAuditDevice: (path) =>
        context
          .audit()
          .list()
          .some((device) => device.path === path),
      rejectRestoredLeases: (namespace, prefix) => leases().rejectRestored(namespace, prefix),
      rejectListedLeases: (namespace, prefix) => leases().rejectListed(namespace, prefix),
      resumeLeases: () => leases().resumeDue(),
    }),
  start: (service) => service.start(),
  activate: (service) => service.activate(),
  background: { 'derived-data': (service) => service.resume(), maintenance: (service) => service.resume() },
  deactivate: (service) => service.deactivate(),
  stop: (service) => service.stop(),
  dependents: mountDependents,
  records: mountRecordKinds,
  conditions: [
    importHold,
    importLeftBehind,
    rotationPostponed,
    mountTainted,
    mountUnavailable,
    taskFailing,
    sharedAccount,
  ],
  paths: importHoldPaths,
});

const ALL_ADDRESSES = ['0.0.0.0/0', '::/0'];

function systemView(
  { barrier, settings, clusterId, apiAddress, isActive, effects }: PartContext,
  entry: () => MountEntry,
  { passwords, router, identity }: { passwords: Passwords; router: Router; identity: Identity },
): SystemView {
  const { systemTtl } = settings;
  const sources = { effects };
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
    identityToken: (audience, ttlSeconds) => {
      const { namespace, table, accessor, tuning } = entry();
      const subject = `plugin-identity:${namespace.id}:${table}:${accessor}`;
      const workload = { namespace, childIssuer: 'plugins', subject, keyName: tuning.identityTokenKey } as const;
      return identity.pluginToken(workload, { audience, ttlSeconds, apiAddress });
    },
    issuanceWarning: (consequence) => pauseWarning(sources, 'issuance', consequence),
    isDrill: () => warningOf(sources, 'issuance') !== undefined,
    // An auth method needs its provider to check a login, which changes nothing there.
    connectionRefusal: () =>
      entry().table === 'secret'
        ? pauseError(sources, 'external-call', 'connect to other servers', { entry: entry() })
        : undefined,
    takeoverRefusal: () => takeoverError(sources, 'change existing accounts or credentials'),
    replicated: async () => effects?.confirm(),
    hostsWithoutTls: () => settings.hostsWithoutTls ?? [],
    tenant: () => tenantOf(entry().namespace),
    openedAddresses: async () => {
      if (entry().namespace.id === ROOT_NAMESPACE.id) return ALL_ADDRESSES;
      return (await openedAddresses.get(new ReadOnlyMountView(barrier, OPENED_ADDRESSES_PREFIX)))?.blocks ?? [];
    },
    claimWellKnown: (view, places) => claimWellKnown(router, entry(), view, places),
    generatePassword: (policyName) => passwords.generate(entry().namespace, policyName),
  };
}
