import { createRoute, lazyRouteComponent } from '@tanstack/react-router';
import { under } from '../../root-route.tsx';

export const replicationRoutes = [
  createRoute({
    ...under,
    path: '/replication',
    component: lazyRouteComponent(() => import('./replication.tsx'), 'Replication'),
  }),
] as const;
