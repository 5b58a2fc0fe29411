import { badRequest, collection, defineIntent, definePath, defineSecretType, field } from '@coffer/sdk';
import type { LeaseServer, Response } from '@coffer/sdk';
import { allowedNamespace, checkClusterWide } from './allowed-namespace.ts';
import type { Cluster } from './cluster.ts';
import { config } from './config.ts';
import { makeObjects, plannedObjects, refuseTakenName, removeObjects } from './made-objects.ts';
import type { MadeObject } from './made-objects.ts';
import { newObjectName } from './object-name.ts';
import { refuseOwnAccount } from './own-account.ts';
import { roles } from './role.ts';
import { requestToken } from './token.ts';

/** What is kept with the lease and the intent. Tokens of accounts that were there before cannot be taken back. */
export interface Made extends LeaseServer {
  readonly objects: readonly MadeObject[];
}

/** Objects that live with a lease. An earlier attempt of their name may be undone late, and must not take them away. */
const leased = collection<true>('leased-object/');

const keyOf = ({ path }: MadeObject): string => encodeURIComponent(path);

/** An API server that is slow may make an object so long after nobody waits for it any more. */
const LATEST_MS = 60_000;

export const makingAccess = defineIntent('access', {
  onlyCreates: true,
  latestMs: LATEST_MS,
  // The first object owns the others.
  resource: ({ objects }) => objects[0]?.path ?? '',
  async undo(cluster: Cluster, { objects, server }: Made, signal: AbortSignal): Promise<void> {
    const left: MadeObject[] = [];
    for (const object of objects) if (!(await leased.has(cluster.mount.view, keyOf(object)))) left.push(object);
    if (left.length === 0) return;
    await cluster.through(await cluster.servers.newest(server), (asker) => removeObjects(asker, left, signal));
  },
});

export const tokenSecret = defineSecretType('kube_token', {
  namedBy: ['objects'],
  async revoke(cluster: Cluster, { objects, server }: Made, context): Promise<void> {
    const account = objects.at(-1);
    if (!account) return;
    await cluster.servers.revoke(context, { name: account.path, server }, (route) =>
      cluster.through(route, (asker) => removeObjects(asker, objects, context.request.signal)),
    );
    for (const object of objects) leased.delete(context.view, keyOf(object));
  },
});

export const credsPath = definePath('creds/:name', {
  fields: {
    name: field.lowerCaseString('Name of the role.', { default: '', word: true }),
    kubernetes_namespace: field.string('Namespace of the service account. Optional if the role allows only one.'),
    cluster_role_binding: field.bool(
      'Create a ClusterRoleBinding instead of a RoleBinding. Requires kubernetes_role_type ClusterRole, and * in allowed_kubernetes_namespaces.',
      {
        default: false,
      },
    ),
    ttl: field.duration('TTL of the token.'),
    audiences: field.commaStrings('Audiences of the token.'),
  },
  dependsOn: (_: Cluster, { name }, { view }) => roles.has(view, name),
  limitedBy: ['roles/:name'],
  help: { synopsis: 'Generates a service account token and, depending on the role, the service account.' },
  secretAnswer: true,
  effect: 'ordinary',
  update: {
    summary: 'A new token',
    handler: async (cluster: Cluster, sent, context): Promise<Response> => {
      const { view, caller, leaseTerms, warn, outside } = context;
      const role = await roles.get(view, sent.name);
      if (!role) throw badRequest(`role '${sent.name}' does not exist`);
      const wantedSeconds = sent.ttl || role.defaultTtlSeconds || cluster.mount.system.defaultLeaseTtlSeconds();
      const { ttlSeconds } = leaseTerms({ ttlSeconds: wantedSeconds, maxTtlSeconds: role.maxTtlSeconds });
      const audiences = sent.audiences?.length ? sent.audiences : (role.audiences ?? []);
      const made = await outside(makingAccess, async (begin, signal) => {
        const namespace = await allowedNamespace(cluster, role, sent.kubernetes_namespace, signal);
        if (role.serviceAccountName !== '') await refuseOwnAccount(cluster, namespace, role.serviceAccountName);
        const isClusterWide = sent.cluster_role_binding;
        if (isClusterWide) checkClusterWide(role);
        const parts = { DisplayName: caller?.displayName ?? '', RoleName: sent.name };
        const name = role.serviceAccountName || newObjectName(role.nameTemplate, parts, cluster.mount);
        const access = { name, namespace, isClusterWide, attempt: cluster.mount.random.uuid() };
        if (role.nameTemplate !== '') await refuseTakenName(cluster, role, access, signal);
        const planned = plannedObjects(role, access);
        const server = cluster.addressOf(await config.get(cluster.mount.view));
        if (planned.length > 0) await begin({ objects: planned, server });
        const objects = await makeObjects(cluster, role, access, signal);
        return {
          name,
          namespace,
          objects,
          server,
          ...(await requestToken(cluster, access, { ttlSeconds, audiences }, signal)),
        };
      });
      for (const object of made.objects) leased.put(view, keyOf(object), true);
      if (ttlSeconds < wantedSeconds)
        warn(`ttl of ${String(wantedSeconds)}s is greater than the maximum; capped to ${String(ttlSeconds)}s`);
      if (made.ttlSeconds !== ttlSeconds)
        warn(
          `the API server issued a token with a TTL of ${String(made.ttlSeconds)}s instead of ${String(ttlSeconds)}s`,
        );
      return {
        data: {
          service_account_namespace: made.namespace,
          service_account_name: made.name,
          service_account_token: made.token,
        },
        secret: tokenSecret.grant(
          { objects: made.objects, server: made.server },
          { ttlSeconds: Math.max(1, Math.min(ttlSeconds, made.ttlSeconds)), maxTtlSeconds: role.maxTtlSeconds },
        ),
      };
    },
  },
});
