import { useMemo } from 'react';
import type { LinkProps } from '@tanstack/react-router';
import { useCapabilities } from '../api/capabilities.ts';
import { useMounts } from '../api/mounts.ts';
import { namespace } from '../api/namespace.ts';
import { AUDIT_SEARCH } from '../audit/audit-log.ts';
import { IMPORT_JOB } from '../import/import-job.ts';
import type { IconName } from '../parts/icon.tsx';
import { useSeal } from '../session/cluster.ts';

export interface Screen {
  readonly to: NonNullable<LinkProps['to']>;
  readonly icon: IconName;
  readonly name: string;
}

const POLICIES = 'sys/policies/acl/';
const ACCESSORS = 'auth/token/accessors/';
const SNAPSHOT = 'sys/storage/raft/snapshot';
const ASKED = [POLICIES, ACCESSORS, AUDIT_SEARCH, SNAPSHOT, IMPORT_JOB];

/** The screens that have something for this session; the same array as long as they are the same. */
export function useScreens(): readonly Screen[] {
  const { may } = useCapabilities(ASKED);
  const { data: mounts = [] } = useMounts();
  const hasCertificates = mounts.some(({ type }) => type === 'pki');
  const { data: seal } = useSeal();
  const hasSnapshots = seal?.storage_type === 'raft' && may(SNAPSHOT, 'read', 'update');
  const [seesSessions, seesPolicies] = [may(ACCESSORS, 'list') && may(ACCESSORS, 'sudo'), may(POLICIES, 'list')];
  const seesAudit = may(AUDIT_SEARCH, 'sudo');
  // Root tokens of the whole cluster alone.
  const mayImport = may(IMPORT_JOB) && namespace() === '';
  return useMemo(
    () => [
      { to: '/', icon: 'overview', name: 'Overview' },
      { to: '/secrets', icon: 'secrets', name: 'Secrets' },
      ...(hasCertificates ? [{ to: '/certificates', icon: 'certificates', name: 'Certificates' } as const] : []),
      ...(seesSessions ? [{ to: '/sessions', icon: 'sessions', name: 'Sessions and leases' } as const] : []),
      { to: '/why', icon: 'access', name: 'Explain access' },
      ...(seesAudit ? [{ to: '/audit', icon: 'audit', name: 'Audit' } as const] : []),
      ...(seesPolicies ? [{ to: '/policies', icon: 'policies', name: 'Policies' } as const] : []),
      { to: '/engines', icon: 'engines', name: 'Engines and auth' },
      ...(hasSnapshots ? [{ to: '/snapshots', icon: 'snapshots', name: 'Snapshots' } as const] : []),
      ...(mayImport ? [{ to: '/import', icon: 'import', name: 'Import' } as const] : []),
    ],
    [hasCertificates, seesSessions, seesAudit, seesPolicies, hasSnapshots, mayImport],
  );
}
