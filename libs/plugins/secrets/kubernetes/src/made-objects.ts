import { apiPath } from '@coffer/kubernetes-api';
import { RequestError } from '@coffer/sdk';
import { ApiFailure } from './cluster.ts';
import type { Asker, Cluster, Json } from './cluster.ts';
import { parseRules } from './role-rules.ts';
import type { Role } from './role.ts';

/** An object of the cluster that lives as long as a lease. */
export interface MadeObject {
  /** At the API server. */
  readonly path: string;
  /** Tells it from a later one of its name. Undefined until the API server has answered. */
  readonly uid?: string;
  /** Of one that is planned: the attempt that will make it. */
  readonly attempt?: string;
}

interface Plan {
  readonly kind: string;
  /** Where it is made; its own path is this with its name. */
  readonly folder: string;
  readonly namespace?: string;
  readonly content: Json;
}

/** The account that gets the token, and how far its role reaches. */
export interface Access {
  readonly name: string;
  readonly namespace: string;
  /** Binds the role in all namespaces. */
  readonly isClusterWide: boolean;
  /** Of this attempt to make it. */
  readonly attempt: string;
}

const RBAC = 'rbac.authorization.k8s.io';
const LABELS = { 'app.kubernetes.io/managed-by': 'coffer' };

const plannedPath = ({ folder }: Plan, name: string): string => folder + apiPath`/${name}`;

/** What a role makes for each who asks, in the order in which it is made: nothing for accounts that are there. */
function planOf(role: Role, { name, namespace, isClusterWide }: Access): readonly Plan[] {
  if (role.serviceAccountName !== '') return [];
  const everywhere = `/apis/${RBAC}/v1`;
  const inNamespace = everywhere + apiPath`/namespaces/${namespace}`;
  const isClusterRole = role.roleType === 'ClusterRole';
  const made: Plan = {
    kind: role.roleType,
    ...(isClusterRole ? { folder: `${everywhere}/clusterroles` } : { folder: `${inNamespace}/roles`, namespace }),
    content: { rules: parseRules(role.rules) ?? [] },
  };
  const binding: Plan = {
    ...(isClusterWide
      ? { kind: 'ClusterRoleBinding', folder: `${everywhere}/clusterrolebindings` }
      : { kind: 'RoleBinding', folder: `${inNamespace}/rolebindings`, namespace }),
    content: {
      subjects: [{ kind: 'ServiceAccount', name, namespace }],
      roleRef: { apiGroup: RBAC, kind: role.roleType, name: role.kubernetesRoleName || name },
    },
  };
  const account: Plan = {
    kind: 'ServiceAccount',
    folder: apiPath`/api/v1/namespaces/${namespace}/serviceaccounts`,
    namespace,
    content: {},
  };
  return [...(role.rules === '' ? [] : [made]), binding, account];
}

/** The objects that `makeObjects` will make, for those who have to remove them. @throws RequestError */
export const plannedObjects = (role: Role, access: Access): readonly MadeObject[] =>
  planOf(role, access).map((plan) => ({ path: plannedPath(plan, access.name), attempt: access.attempt }));

function objectOf({ kind, namespace, content }: Plan, role: Role, name: string, owner?: object) {
  const metadata = {
    name,
    ...(namespace === undefined ? {} : { namespace }),
    labels: { ...role.labels, ...LABELS },
    ...(role.annotations ? { annotations: role.annotations } : {}),
    ...(owner ? { ownerReferences: [owner] } : {}),
  };
  return { apiVersion: kind === 'ServiceAccount' ? 'v1' : `${RBAC}/v1`, kind, metadata, ...content };
}

const making = ({ kind }: Plan, { namespace, name }: Access): string =>
  `failed to create ${kind} '${namespace}/${name}'`;

/**
 * Refuses a name that an object of somebody else has. An attempt is undone by names, also by a node that never heard
 * of a refusal. A dry run tells that, and needs no right to read.
 *
 * @throws RequestError
 */
export async function refuseTakenName(
  cluster: Cluster,
  role: Role,
  access: Access,
  signal: AbortSignal,
): Promise<void> {
  for (const plan of planOf(role, access)) {
    const body = objectOf(plan, role, access.name);
    try {
      await cluster.ask(making(plan, access), { method: 'POST', path: `${plan.folder}?dryRun=All`, body, signal });
    } catch (error) {
      // Other refusals may hold for a dry run alone: the role of a binding is not there yet.
      if (!(error instanceof ApiFailure && [400, 403, 404].includes(error.apiStatus))) throw error;
    }
  }
}

/** Makes the objects of a role. The first owns the others: Kubernetes removes them with it. @throws RequestError */
export async function makeObjects(
  cluster: Cluster,
  role: Role,
  access: Access,
  signal: AbortSignal,
): Promise<readonly MadeObject[]> {
  const { name } = access;
  const objects: MadeObject[] = [];
  let owner: object | undefined;
  const plans = planOf(role, access);
  for (const [at, plan] of plans.entries()) {
    const body = objectOf(plan, role, name, owner);
    try {
      const answer = await cluster.ask(making(plan, access), { method: 'POST', path: plan.folder, body, signal });
      const { uid = '' } = answer.metadata as { readonly uid?: string };
      objects.push({ path: plannedPath(plan, name), uid });
      owner ??= { apiVersion: body.apiVersion, kind: plan.kind, name, uid };
    } catch (error) {
      const absent = plans.slice(isRefusal(error) ? at : at + 1);
      for (const other of absent) cluster.refused.set(access.attempt + plannedPath(other, name), true);
      throw error;
    }
  }
  return objects;
}

/** Whether what was to be made is surely not there. */
const isRefusal = (error: unknown): boolean =>
  error instanceof ApiFailure ? error.apiStatus < 500 : error instanceof RequestError && error.code === 'bad-request';

/**
 * Removes objects, the last first: the account ends before its role. Some may be gone.
 *
 * @returns whether any existed
 * @throws RequestError
 */
export async function removeObjects(
  cluster: Asker,
  objects: readonly MadeObject[],
  signal: AbortSignal,
): Promise<boolean> {
  let existed = false;
  for (const { path, uid, attempt = '' } of [...objects].reverse()) {
    if (cluster.refused.get(attempt + path)) continue;
    const body = { apiVersion: 'v1', kind: 'DeleteOptions', ...(uid ? { preconditions: { uid } } : {}) };
    try {
      await cluster.ask(`failed to delete ${path}`, { method: 'DELETE', path, body, signal });
      existed = true;
    } catch (error) {
      // 409: there is another one of its name by now.
      if (!(error instanceof ApiFailure && (error.apiStatus === 404 || error.apiStatus === 409))) throw error;
    }
  }
  return existed;
}
