import { createRoute, createRouter, lazyRouteComponent } from '@tanstack/react-router';
import { adoptUrlNamespace, namespaceRewrite } from './api/namespace.ts';
import type { AuditQuestion } from './audit/audit-log.ts';
import { root, text, under } from './root-route.tsx';
import { accessRoutes } from './screens/access/routes.ts';
import { adminRoutes } from './screens/admin/routes.ts';
import { identityRoutes } from './screens/identity/routes.ts';
import { incidentRoutes } from './screens/incident/routes.ts';
import { projectRoutes } from './screens/projects/routes.ts';
import { replicationRoutes } from './screens/replication/routes.ts';
import { rotationRoutes } from './screens/rotation/routes.ts';
import { setupRoutes } from './screens/setup/routes.ts';
import { toolRoutes } from './screens/tools/routes.ts';
import { NotThere } from './shell/not-there.tsx';
import { fromVaultUrl } from './shell/vault-urls.ts';

/** What the screen "Why refused?" was asked. */
interface AskedAccess {
  readonly path?: string | undefined;
  readonly operation?: string | undefined;
  readonly name?: string | undefined;
  readonly accessor?: string | undefined;
  readonly policies?: string | undefined;
  readonly entity?: string | undefined;
}

const askedAccess = ({ path, operation, name, accessor, policies, entity }: Record<string, unknown>): AskedAccess => ({
  path: text(path),
  operation: text(operation),
  name: text(name),
  accessor: text(accessor),
  policies: text(policies),
  entity: text(entity),
});

/** What is looked at in an engine. */
interface AskedEngine {
  /** One of all its paths. */
  readonly at?: string | undefined;
  /** One of its things. */
  readonly name?: string | undefined;
}

const auditQuestion = (search: Record<string, unknown>): AuditQuestion => {
  const { path, operation, name, address, outcome, since, until, request } = search;
  return {
    path: text(path),
    operation: text(operation),
    name: text(name),
    address: text(address),
    outcome: text(outcome),
    since: text(since),
    until: text(until),
    request: text(request),
  };
};

const policies = lazyRouteComponent(() => import('./screens/policies/policies.tsx'), 'Policies');

const routes = root.addChildren([
  createRoute({
    ...under,
    path: '/',
    component: lazyRouteComponent(() => import('./screens/overview/overview.tsx'), 'Overview'),
  }),
  createRoute({
    ...under,
    path: '/checks',
    component: lazyRouteComponent(() => import('./screens/overview/checks.tsx'), 'Checks'),
  }),
  createRoute({
    ...under,
    path: '/secrets',
    component: lazyRouteComponent(() => import('./screens/secrets/secrets.tsx'), 'Secrets'),
  }),
  createRoute({
    ...under,
    path: '/secret/$',
    component: lazyRouteComponent(() => import('./screens/secret/secret.tsx'), 'Secret'),
  }),
  createRoute({
    ...under,
    path: '/why',
    validateSearch: askedAccess,
    component: lazyRouteComponent(() => import('./screens/why/why.tsx'), 'Why'),
  }),
  createRoute({
    ...under,
    path: '/audit',
    validateSearch: auditQuestion,
    component: lazyRouteComponent(() => import('./screens/audit/audit.tsx'), 'Audit'),
  }),
  createRoute({ ...under, path: '/policies', component: policies }),
  createRoute({ ...under, path: '/policies/$', component: policies }),
  createRoute({
    ...under,
    path: '/sessions',
    component: lazyRouteComponent(() => import('./screens/sessions/sessions.tsx'), 'Sessions'),
  }),
  createRoute({
    ...under,
    path: '/account',
    component: lazyRouteComponent(() => import('./screens/account/account.tsx'), 'Account'),
  }),
  createRoute({
    ...under,
    path: '/certificates',
    component: lazyRouteComponent(() => import('./screens/certificates/certificates.tsx'), 'Certificates'),
  }),
  createRoute({
    ...under,
    path: '/snapshots',
    component: lazyRouteComponent(() => import('./screens/snapshots/snapshots.tsx'), 'Snapshots'),
  }),
  createRoute({
    ...under,
    path: '/engines',
    component: lazyRouteComponent(() => import('./screens/engines/engines.tsx'), 'Engines'),
  }),
  createRoute({
    ...under,
    path: '/import',
    component: lazyRouteComponent(() => import('./screens/import/import.tsx'), 'ImportScreen'),
  }),
  createRoute({
    ...under,
    path: '/engine/$',
    validateSearch: ({ at, name }: Record<string, unknown>): AskedEngine => ({ at: text(at), name: text(name) }),
    component: lazyRouteComponent(() => import('./screens/engines/engine.tsx'), 'Engine'),
  }),
  ...projectRoutes,
  ...identityRoutes,
  ...accessRoutes,
  ...setupRoutes,
  ...toolRoutes,
  ...adminRoutes,
  ...incidentRoutes,
  ...replicationRoutes,
  ...rotationRoutes,
]);

// Before the router reads the URL.
const redirected = fromVaultUrl(new URL(location.href));
if (redirected !== undefined) history.replaceState(null, '', redirected);
adoptUrlNamespace();

export const router = createRouter({
  routeTree: routes,
  basepath: '/ui',
  rewrite: namespaceRewrite,
  // Links to a secret ask for nothing before somebody follows them.
  defaultPreload: false,
  defaultNotFoundComponent: NotThere,
});

declare module '@tanstack/react-router' {
  interface Register {
    router: typeof router;
  }
}
