import { createRoute, lazyRouteComponent } from '@tanstack/react-router';
import { under } from '../../root-route.tsx';

export const adminRoutes = [
  createRoute({
    ...under,
    path: '/namespaces',
    component: lazyRouteComponent(() => import('./namespaces.tsx'), 'Namespaces'),
  }),
  createRoute({
    ...under,
    path: '/quotas',
    component: lazyRouteComponent(() => import('./quotas.tsx'), 'Quotas'),
  }),
  createRoute({
    ...under,
    path: '/approvals',
    validateSearch: ({ request }): { readonly request?: string } => (typeof request === 'string' ? { request } : {}),
    component: lazyRouteComponent(() => import('../approvals/approvals.tsx'), 'Approvals'),
  }),
  createRoute({
    ...under,
    path: '/webhooks',
    component: lazyRouteComponent(() => import('./webhooks.tsx'), 'Webhooks'),
  }),
  createRoute({
    ...under,
    path: '/sync',
    validateSearch: ({ destination }): { readonly destination?: string | undefined } => ({
      destination: typeof destination === 'string' && /^[\w-]+\/\w[^/]*$/.test(destination) ? destination : undefined,
    }),
    component: lazyRouteComponent(() => import('./sync.tsx'), 'Sync'),
  }),
  createRoute({
    ...under,
    path: '/plugins',
    component: lazyRouteComponent(() => import('./plugins.tsx'), 'Plugins'),
  }),
  createRoute({
    ...under,
    path: '/audit-devices',
    component: lazyRouteComponent(() => import('./audit-devices.tsx'), 'AuditDevices'),
  }),
] as const;
