import { leasesOf, unfinishedOperations } from './leases.ts';
import type { SecretOf } from './leases.ts';
import { apiPath } from './mount.ts';
import type { MountTranslator } from './mount.ts';
import { stepsOf } from './plain-settings.ts';
import type { Kind } from './plain-settings.ts';

const KINDS: readonly Kind[] = [
  { what: 'settings', from: 'config', to: 'config' },
  { what: 'roles', from: 'roles/', to: 'roles/', durations: ['token_default_ttl', 'token_max_ttl'] },
];

export const kubernetes: MountTranslator = {
  table: 'mounts',
  types: ['kubernetes'],
  async *translate(entries, mount, _, server) {
    for (const kind of KINDS) yield* stepsOf(entries, apiPath(mount), kind);
    yield* leasesOf(mount, server, secretOf);
    yield* unfinishedOperations(entries);
  },
};

const RBAC = '/apis/rbac.authorization.k8s.io/v1';

/** The objects that were created for the lease, in the order of their creation. */
const secretOf: SecretOf = (old) => {
  if (old.secret_type !== 'kube_token') return undefined;
  const namespace = `namespaces/${encodeURIComponent(String(old.service_account_namespace))}`;
  const created: readonly (readonly [collection: string, name: unknown])[] = [
    [`${RBAC}/${old.created_role_type === 'ClusterRole' ? 'clusterroles' : `${namespace}/roles`}`, old.created_role],
    [
      `${RBAC}/${old.cluster_role_binding ? 'clusterrolebindings' : `${namespace}/rolebindings`}`,
      old.created_role_binding,
    ],
    [`/api/v1/${namespace}/serviceaccounts`, old.created_service_account],
  ];
  const objects = created
    .filter(([, name]) => name)
    .map(([collection, name]) => ({ path: `${collection}/${encodeURIComponent(String(name))}` }));
  return { type: 'kube_token', internal: { objects } };
};
