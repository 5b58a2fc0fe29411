import { definePart } from '@coffer/core-define-part';
import { AuditService } from './audit-service.ts';
import { auditPaths } from './audit.path.ts';
import { auditDeviceFailing } from './audit.conditions.ts';
import { auditCheck } from './audit.checks.ts';
import { deriveChainKeys } from './chain/chain-key.ts';
import { auditRecordKinds } from './record-kinds.ts';

/** Writes each request and its answer to the audit devices. */
export const audit = definePart({
  name: 'audit',
  needs: [],
  create: ({ barrier, transactor, plugins, clock, random, log, meter, settings, ...context }) =>
    new AuditService({
      ...context,
      chainKeys: () => deriveChainKeys(barrier),
      derivationVersion: () => (barrier.sealed ? 0 : barrier.derivationVersion()),
      othersWrite: settings.othersWrite,
      backend: barrier,
      transactor,
      plugins,
      logFolders: settings.auditLogFolders,
      reservedFolders: settings.reservedFolders,
      version: settings.version,
      clock,
      random,
      log: log.named('audit'),
      meter,
    }),
  start: (service) => service.start(),
  activate: (service) => service.activate(),
  stop: (service) => service.stop(),
  records: auditRecordKinds,
  conditions: [auditDeviceFailing, auditCheck],
  paths: auditPaths,
});
