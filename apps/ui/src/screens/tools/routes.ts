import { createRoute, lazyRouteComponent } from '@tanstack/react-router';
import { text, under } from '../../root-route.tsx';

/** The tools page, and the page of a one-time link. */
export const toolRoutes = [
  createRoute({
    ...under,
    path: '/tools',
    validateSearch: ({ tool }: Record<string, unknown>): { readonly tool?: string | undefined } => ({
      tool: text(tool),
    }),
    component: lazyRouteComponent(() => import('./tools.tsx'), 'Tools'),
  }),
  createRoute({
    ...under,
    path: '/unwrap',
    component: lazyRouteComponent(() => import('./unwrap.tsx'), 'SharedSecret'),
  }),
] as const;
