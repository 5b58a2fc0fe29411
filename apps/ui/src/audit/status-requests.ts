import type { AuditEntry } from './audit-log.ts';

/** What the UI requests by itself, to learn the state of the cluster and what to show. */
const STATUS_PATHS: ReadonlySet<string> = new Set([
  'auth/token/lookup-self',
  'sys/checks',
  'sys/conditions',
  'sys/internal/specs/openapi',
  'sys/internal/ui/mounts',
  'sys/internal/ui/namespaces',
  'sys/internal/ui/resultant-acl',
  'sys/internal/ui/session',
  'sys/metrics',
  'sys/replication/dr/status',
  'sys/replication/status',
  'sys/storage/raft/autopilot/state',
]);

/** Whether an entry is a successful status request. One that was denied or failed is always worth showing. */
export const isStatusRequest = ({ outcome, entry }: AuditEntry): boolean =>
  outcome === 'fine' &&
  (entry.request.operation === 'read'
    ? STATUS_PATHS.has(entry.request.path ?? '')
    : entry.request.path === 'sys/capabilities-self');
