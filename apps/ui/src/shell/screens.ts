import { useMemo } from 'react';
import type { LinkProps } from '@tanstack/react-router';
import { useCapabilities } from '../api/capabilities.ts';
import type { May } from '../api/capabilities.ts';
import { useMounts } from '../api/mounts.ts';
import { namespace } from '../api/namespace.ts';
import { AUDIT_SEARCH } from '../audit/audit-log.ts';
import { IMPORT_JOB } from '../import/import-job.ts';
import type { IconName } from '../parts/icon.tsx';
import { ADMIN_PATHS } from '../screens/admin/paths.ts';
import { storageOf, useSeal } from '../session/cluster.ts';
import { useSession } from '../session/session.ts';

/** What decides whether a screen has anything for the session. */
interface Situation {
  readonly may: May;
  readonly isRootNamespace: boolean;
  readonly hasPki: boolean;
  readonly hasRaft: boolean;
  /** Only an entity can request an approval. */
  readonly hasEntity: boolean;
}

export interface Screen {
  readonly to: NonNullable<LinkProps['to']>;
  /** The pages that it leads to, where their URLs are not below its own. */
  readonly subpages?: RegExp;
  readonly icon: IconName;
  readonly name: string;
  /** Its heading in the navigation; the first screens have none. */
  readonly group?: 'Access' | 'Monitoring' | 'Administration';
  /** By default, always. */
  readonly isShown?: (situation: Situation) => boolean;
}

const PATHS = {
  ...ADMIN_PATHS,
  entities: 'identity/entity/id/',
  groups: 'identity/group/id/',
  mfaMethods: 'identity/mfa/method/',
  mfaEnforcements: 'identity/mfa/login-enforcement/',
  oidcClients: 'identity/oidc/client/',
  policies: 'sys/policies/acl/',
  accessors: 'auth/token/accessors/',
  snapshot: 'sys/storage/raft/snapshot',
  schedules: 'sys/storage/raft/snapshot-auto/config/',
  auditSearch: AUDIT_SEARCH,
  importJob: IMPORT_JOB,
  incidentReport: 'sys/incidents/report',
  replicationPrimary: 'sys/replication/dr/primary/enable',
  replicationToken: 'sys/replication/dr/primary/secondary-token',
};

const mayListWithSudo = (may: May, path: string): boolean => may(path, 'list') && may(path, 'sudo');

const SCREENS: readonly Screen[] = [
  { to: '/', icon: 'overview', name: 'Overview', subpages: /^\/checks$/ },
  { to: '/projects', icon: 'projects', name: 'Projects', subpages: /^\/project\// },
  { to: '/secrets', icon: 'secrets', name: 'Secrets', subpages: /^\/(?:secret\/|rotations$)/ },
  { to: '/certificates', icon: 'certificates', name: 'Certificates', isShown: ({ hasPki }) => hasPki },
  { to: '/engines', icon: 'engines', name: 'Engines and auth', subpages: /^\/(?:engine|configure|settings|setup)\b/ },
  { to: '/tools', icon: 'tools', name: 'Tools' },
  {
    group: 'Access',
    to: '/identity',
    icon: 'identity',
    name: 'Identity',
    isShown: ({ may }) => may(PATHS.entities, 'list') || may(PATHS.groups, 'list'),
  },
  {
    group: 'Access',
    to: '/mfa',
    icon: 'mfa',
    name: 'MFA',
    isShown: ({ may }) => may(PATHS.mfaMethods, 'list') || may(PATHS.mfaEnforcements, 'list'),
  },
  {
    group: 'Access',
    to: '/oidc-provider',
    icon: 'passkey',
    name: 'OIDC provider',
    isShown: ({ may }) => may(PATHS.oidcClients, 'list'),
  },
  {
    group: 'Access',
    to: '/policies',
    icon: 'policies',
    name: 'Policies',
    isShown: ({ may }) => may(PATHS.policies, 'list'),
  },
  { group: 'Access', to: '/why', icon: 'access', name: 'Explain access', subpages: /^\/access\b/ },
  {
    group: 'Access',
    to: '/sessions',
    icon: 'sessions',
    name: 'Sessions and leases',
    isShown: ({ may }) => may(PATHS.accessors, 'list') && may(PATHS.accessors, 'sudo'),
  },
  {
    group: 'Access',
    to: '/approvals',
    icon: 'approvals',
    name: 'Approvals',
    isShown: ({ may, hasEntity }) => hasEntity || may(PATHS.pendingRequests, 'list') || may(PATHS.authorize, 'update'),
  },
  {
    group: 'Monitoring',
    to: '/audit',
    icon: 'audit',
    name: 'Audit',
    isShown: ({ may }) => may(PATHS.auditSearch, 'sudo'),
  },
  {
    group: 'Monitoring',
    to: '/incident',
    icon: 'warn',
    name: 'Incident response',
    isShown: ({ may }) => may(PATHS.incidentReport, 'sudo'),
  },
  {
    group: 'Monitoring',
    to: '/audit-devices',
    icon: 'devices',
    name: 'Audit devices',
    isShown: ({ may, isRootNamespace }) =>
      isRootNamespace && may(PATHS.auditDevices, 'read') && may(PATHS.auditDevices, 'sudo'),
  },
  {
    group: 'Monitoring',
    to: '/webhooks',
    icon: 'webhooks',
    name: 'Webhooks',
    isShown: ({ may }) => may(PATHS.webhooks, 'list'),
  },
  {
    group: 'Monitoring',
    to: '/sync',
    icon: 'copy',
    name: 'Secrets sync',
    isShown: ({ may }) => may(PATHS.syncDestinations, 'list'),
  },
  {
    group: 'Administration',
    to: '/namespaces',
    icon: 'namespaces',
    name: 'Namespaces',
    isShown: ({ may }) => may(PATHS.namespaces, 'list'),
  },
  {
    group: 'Administration',
    to: '/quotas',
    icon: 'quotas',
    name: 'Quotas',
    isShown: ({ may, isRootNamespace }) =>
      isRootNamespace
        ? [PATHS.rateLimits, PATHS.leaseCounts, PATHS.tenantQuotas].some((path) => may(path, 'list'))
        : may(PATHS.tenantUsage, 'read'),
  },
  {
    group: 'Administration',
    to: '/plugins',
    icon: 'plugins',
    name: 'Plugins',
    isShown: ({ may }) =>
      may(PATHS.catalog, 'read') ||
      [PATHS.secretPlugins, PATHS.authPlugins, PATHS.databasePlugins].some((path) => mayListWithSudo(may, path)),
  },
  {
    group: 'Administration',
    to: '/replication',
    icon: 'replication',
    name: 'Replication',
    isShown: ({ may, hasRaft, isRootNamespace }) =>
      isRootNamespace &&
      hasRaft &&
      [PATHS.replicationPrimary, PATHS.replicationToken].some((path) => may(path, 'update')),
  },
  {
    group: 'Administration',
    to: '/snapshots',
    icon: 'snapshots',
    name: 'Snapshots',
    isShown: ({ may, hasRaft, isRootNamespace }) =>
      isRootNamespace && hasRaft && (may(PATHS.snapshot, 'read', 'update') || mayListWithSudo(may, PATHS.schedules)),
  },
  // For root tokens only.
  {
    group: 'Administration',
    to: '/import',
    icon: 'import',
    name: 'Import',
    isShown: ({ may, isRootNamespace }) => isRootNamespace && may(PATHS.importJob),
  },
];

/** The screens that have something for this session; the same array as long as they are the same. */
export function useScreens(): readonly Screen[] {
  const { may } = useCapabilities(Object.values(PATHS));
  const { data: mounts = [] } = useMounts();
  const { data: seal } = useSeal();
  const situation = {
    may,
    isRootNamespace: namespace() === '',
    hasPki: mounts.some(({ type }) => type === 'pki'),
    hasRaft: storageOf(seal) === 'raft',
    hasEntity: Boolean(useSession().data?.entity_id),
  };
  const routes = SCREENS.filter(({ isShown }) => isShown?.(situation) ?? true)
    .map(({ to }) => to)
    .join(' ');
  return useMemo(() => SCREENS.filter(({ to }) => routes.split(' ').includes(to)), [routes]);
}
