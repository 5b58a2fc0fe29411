import { createRoute, lazyRouteComponent } from '@tanstack/react-router';
import { text, under } from '../../root-route.tsx';

export const rotationRoutes = [
  createRoute({
    ...under,
    path: '/rotations',
    validateSearch: ({ path }: Record<string, unknown>): { readonly path?: string | undefined } => ({
      path: text(path),
    }),
    component: lazyRouteComponent(() => import('./rotations.tsx'), 'Rotations'),
  }),
] as const;
