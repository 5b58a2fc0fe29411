import { createRoute, lazyRouteComponent } from '@tanstack/react-router';
import { text, under } from '../../root-route.tsx';

export const incidentRoutes = [
  createRoute({
    ...under,
    path: '/incident',
    validateSearch: ({ entity }: Record<string, unknown>): { readonly entity?: string | undefined } => ({
      entity: text(entity),
    }),
    component: lazyRouteComponent(() => import('./incident.tsx'), 'Incident'),
  }),
] as const;
