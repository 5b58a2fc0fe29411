import { createRoute, lazyRouteComponent } from '@tanstack/react-router';
import { text, under } from '../../root-route.tsx';

export interface ConfigureSearch {
  /** The path of an `ObjectKind`. */
  readonly kind?: string | undefined;
  readonly name?: string | undefined;
}

export interface SetupSearch {
  readonly guide?: string | undefined;
  /** The PKI mount whose intermediate CA is rotated. */
  readonly rotate?: string | undefined;
}

export const setupRoutes = [
  createRoute({
    ...under,
    path: '/configure/$',
    validateSearch: ({ kind, name }: Record<string, unknown>): ConfigureSearch => ({
      kind: text(kind),
      name: text(name),
    }),
    component: lazyRouteComponent(() => import('./configure.tsx'), 'Configure'),
  }),
  createRoute({
    ...under,
    path: '/setup',
    validateSearch: ({ guide, rotate }: Record<string, unknown>): SetupSearch => ({
      guide: text(guide),
      rotate: text(rotate),
    }),
    component: lazyRouteComponent(() => import('./setup.tsx'), 'Setup'),
  }),
  createRoute({
    ...under,
    path: '/settings/$',
    component: lazyRouteComponent(() => import('../engines/settings/mount-tuning.tsx'), 'MountTuning'),
  }),
  createRoute({
    ...under,
    path: '/oidc-provider',
    component: lazyRouteComponent(() => import('./oidc-provider.tsx'), 'OidcProvider'),
  }),
] as const;
