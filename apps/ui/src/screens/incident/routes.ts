import { createRoute, lazyRouteComponent } from '@tanstack/react-router';
import { under } from '../../root-route.tsx';

export const incidentRoutes = [
  createRoute({
    ...under,
    path: '/incident',
    component: lazyRouteComponent(() => import('./incident.tsx'), 'Incident'),
  }),
] as const;
