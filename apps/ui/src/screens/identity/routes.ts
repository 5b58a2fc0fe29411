import { createRoute, lazyRouteComponent } from '@tanstack/react-router';
import { under } from '../../root-route.tsx';

/** One entity, one group, or else a list. */
export interface IdentitySearch {
  readonly entity?: string | undefined;
  readonly group?: string | undefined;
  readonly list?: 'entities' | 'groups' | undefined;
}

/** IDs become part of API paths, so a link must not put `/` or `..` into one. */
const idOf = (value: unknown): string | undefined =>
  typeof value === 'string' && /^[\w-]+(\.[\w-]+)*$/.test(value) ? value : undefined;

export const identityRoutes = [
  createRoute({
    ...under,
    path: '/identity',
    validateSearch: ({ entity, group, list }: Record<string, unknown>): IdentitySearch => ({
      entity: idOf(entity),
      group: idOf(group),
      list: list === 'entities' || list === 'groups' ? list : undefined,
    }),
    component: lazyRouteComponent(() => import('./identity.tsx'), 'Identity'),
  }),
  createRoute({ ...under, path: '/mfa', component: lazyRouteComponent(() => import('./mfa.tsx'), 'Mfa') }),
] as const;
