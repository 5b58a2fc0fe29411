import type { PathDeclaration } from '@coffer/sdk';

/**
 * What each namespace has below `sys/`. All else is about the node or the whole cluster, and the root namespace alone
 * has it: a path that is forgotten here is closed to tenants, not open.
 */
const IN_EACH_NAMESPACE: readonly string[] = [
  'auth',
  'capabilities',
  'capabilities-accessor',
  'capabilities-self',
  'compatibility',
  'config/control-group',
  'config/oauth-resource-server',
  'control-group',
  'events/subscribe',
  'events/webhooks',
  'ha-status',
  'incidents',
  'internal/audit/policy-replay',
  'internal/audit/policy-usage',
  'internal/audit/search',
  'internal/audit/secret-readers',
  'internal/audit/unread-secrets',
  'internal/counters/activity',
  'internal/counters/entities',
  'internal/counters/requests',
  'internal/counters/tokens',
  'internal/explain',
  'internal/specs',
  'internal/ui',
  'leader',
  'leases',
  'locked-users',
  'managed-keys',
  'mfa',
  'mounts',
  'namespaces',
  'plugins',
  'policies',
  'policy',
  'quotas/usage',
  'remount',
  'renew',
  'revoke',
  'revoke-force',
  'revoke-prefix',
  'seal-status',
  'secrets',
  'tasks/failing',
  'tools',
  'version-history',
  'wrapping',
];

const isInEach = ({ pattern }: PathDeclaration<unknown>): boolean =>
  IN_EACH_NAMESPACE.some((path) => pattern === path || pattern.startsWith(`${path}/`));

/** Marks those paths of `sys/` that only the root namespace has. */
export const forNamespaces = (paths: readonly PathDeclaration<unknown>[]): readonly PathDeclaration<unknown>[] =>
  paths.map((path) => (isInEach(path) ? path : { ...path, rootNamespaceOnly: true }));
