/** The API paths whose capabilities decide whether an administration screen is offered. */
export const ADMIN_PATHS = {
  namespaces: 'sys/namespaces/',
  rateLimits: 'sys/quotas/rate-limit/',
  leaseCounts: 'sys/quotas/lease-count/',
  tenantQuotas: 'sys/quotas/tenant/',
  tenantUsage: 'sys/quotas/usage',
  pendingRequests: 'sys/control-group/requests/',
  authorize: 'sys/control-group/authorize',
  webhooks: 'sys/events/webhooks/',
  syncDestinations: 'sys/sync/destinations/',
  catalog: 'sys/plugins/catalog',
  secretPlugins: 'sys/plugins/catalog/secret/',
  authPlugins: 'sys/plugins/catalog/auth/',
  databasePlugins: 'sys/plugins/catalog/database/',
  auditDevices: 'sys/audit',
} as const;
