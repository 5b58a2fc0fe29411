import { definePart } from '@coffer/core-define-part';
import { UsageService } from './usage-service.ts';

/** Aggregates the audit logs for the usage reports of secrets and policies. */
export const auditUsage = definePart({
  name: 'auditUsage',
  needs: ['audit', 'authorizer', 'identity', 'namespaces'],
  create: ({ log, ...deps }) => new UsageService({ ...deps, log: log.named('audit-usage') }),
  start: (service) => service.start(),
});
