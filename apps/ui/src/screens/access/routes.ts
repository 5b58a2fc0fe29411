import { createRoute, lazyRouteComponent } from '@tanstack/react-router';
import { text, under } from '../../root-route.tsx';

export interface AccessSearch {
  readonly path?: string | undefined;
  readonly name?: string | undefined;
}

export const accessRoutes = [
  createRoute({
    ...under,
    path: '/access',
    validateSearch: ({ path, name }: Record<string, unknown>): AccessSearch => ({ path: text(path), name: text(name) }),
    component: lazyRouteComponent(() => import('./access-review.tsx'), 'AccessReview'),
  }),
  createRoute({
    ...under,
    path: '/access/remove',
    validateSearch: ({ name }: Record<string, unknown>): Pick<AccessSearch, 'name'> => ({ name: text(name) }),
    component: lazyRouteComponent(() => import('./remove-access.tsx'), 'RemoveAccess'),
  }),
] as const;
