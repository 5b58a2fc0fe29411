import { createHash } from 'node:crypto';
import type {
  KubernetesObject,
  V1ConfigMap,
  V1Container,
  V1EnvVar,
  V1PersistentVolumeClaim,
  V1PodDisruptionBudget,
  V1Service,
  V1StatefulSet,
  V1Volume,
  V1VolumeMount,
} from '@kubernetes/client-node';
import type { Place, Stored } from '../cluster/cluster.ts';
import { API_PORT, CLUSTER_PORT, CONTAINER, labelsOf, namesOf } from './names.ts';
import type { Plan } from './plan.ts';
import { withPodOptions } from './pod-options.ts';
import { FOLDERS } from './server-config.ts';
import type { ServerTls } from './tls.ts';
import { VAULT_SERVICE } from './vault-service.ts';
import type { VaultService } from './vault-service.ts';

/** What the objects of a cluster are made from. */
export interface Blueprint {
  readonly owner: Stored<VaultService>;
  readonly plan: Plan;
  readonly tls: ServerTls | undefined;
  /** Of `serverConfig`. */
  readonly config: string;
  /** What the resource adds by `configMapName`. Nodes read a copy: a mistake in the original does not get to them. */
  readonly userText: string;
  readonly hasOwnSeal: boolean;
  /** May be more than the plan has, while members leave. */
  readonly replicas: number;
}

/** A DR secondary is ready too, so that drains and upgrades proceed. */
const READY = 'standbyok=true&perfstandbyok=true&drsecondarycode=204';
/** A node that is sealed, or belongs to no cluster yet, is well: to kill it would help nobody. */
const ALIVE = `${READY}&sealedcode=204&uninitcode=204&removedcode=204&haunhealthycode=204`;
export const STATEFUL_SET = { apiVersion: 'apps/v1', kind: 'StatefulSet' } as const;
const SEAL_VOLUME = 'seal';

/** All but the StatefulSet, and Secrets, which outlive the resource. Kubernetes removes these with it. */
export function objectsBeside(blueprint: Blueprint): readonly KubernetesObject[] {
  const { owner, replicas } = blueprint;
  const names = namesOf(owner.metadata);
  const ports = [
    { name: 'api', port: API_PORT, targetPort: API_PORT },
    { name: 'cluster', port: CLUSTER_PORT, targetPort: CLUSTER_PORT },
  ];
  const config: V1ConfigMap = {
    apiVersion: 'v1',
    kind: 'ConfigMap',
    metadata: metadataOf(owner, names.config),
    data: { 'coffer.json': blueprint.config, 'vault.hcl': blueprint.userText },
  };
  const service: V1Service = {
    apiVersion: 'v1',
    kind: 'Service',
    metadata: metadataOf(owner, owner.metadata.name),
    // Every node that is unsealed serves: standbys read themselves, and pass on writes.
    spec: { selector: labelsOf(owner.metadata), ports: ports.slice(0, 1) },
  };
  const internal: V1Service = {
    apiVersion: 'v1',
    kind: 'Service',
    metadata: metadataOf(owner, names.internalService),
    spec: { clusterIP: 'None', publishNotReadyAddresses: true, selector: labelsOf(owner.metadata), ports },
  };
  const budget: V1PodDisruptionBudget = {
    apiVersion: 'policy/v1',
    kind: 'PodDisruptionBudget',
    metadata: metadataOf(owner, owner.metadata.name),
    // As many as the others can do without.
    spec: { maxUnavailable: Math.floor((replicas - 1) / 2), selector: { matchLabels: labelsOf(owner.metadata) } },
  };
  return [config, internal, service, budget];
}

const metadataOf = ({ metadata }: Stored<VaultService>, name: string) => ({
  name,
  namespace: metadata.namespace,
  labels: labelsOf(metadata),
  ownerReferences: [
    {
      apiVersion: VAULT_SERVICE.apiVersion,
      kind: VAULT_SERVICE.kind,
      name: metadata.name,
      uid: metadata.uid,
      controller: true,
      blockOwnerDeletion: true,
    },
  ],
});

/** @throws PlanError */
export function statefulSetOf(blueprint: Blueprint): V1StatefulSet {
  const { owner, plan, replicas, config, userText } = blueprint;
  const labels = labelsOf(owner.metadata);
  const { storage } = plan;
  const configMark = createHash('sha256').update(config).update(userText).digest('hex').slice(0, 16);
  return {
    ...STATEFUL_SET,
    metadata: metadataOf(owner, owner.metadata.name),
    spec: {
      serviceName: namesOf(owner.metadata).internalService,
      replicas,
      selector: { matchLabels: labels },
      // Nodes find each other, in whatever order they start.
      podManagementPolicy: 'Parallel',
      // The operator replaces pods, the active one last.
      updateStrategy: { type: 'OnDelete' },
      // A member that was removed has to come back with an empty disk.
      persistentVolumeClaimRetentionPolicy: { whenDeleted: 'Retain', whenScaled: 'Delete' },
      template: withPodOptions(plan.pod, {
        metadata: {
          labels,
          annotations: { 'coffer/config': configMark },
        },
        spec: {
          automountServiceAccountToken: false,
          terminationGracePeriodSeconds: 30,
          securityContext: plan.securityContext,
          affinity: {
            podAntiAffinity: {
              preferredDuringSchedulingIgnoredDuringExecution: [
                {
                  weight: 100,
                  podAffinityTerm: { topologyKey: 'kubernetes.io/hostname', labelSelector: { matchLabels: labels } },
                },
              ],
            },
          },
          containers: [containerOf(blueprint)],
          volumes: volumesOf(blueprint).map(([volume]) => volume),
        },
      }),
      ...(storage.kind === 'raft' && { volumeClaimTemplates: [claimOf(storage.size, storage.storageClassName)] }),
    },
  };
}

/** Whether its nodes are unsealed by the key that the operator has made. */
export const usesSealKey = ({ spec }: V1StatefulSet): boolean =>
  spec?.template.spec?.volumes?.some(({ name }) => name === SEAL_VOLUME) ?? false;

function containerOf(blueprint: Blueprint): V1Container {
  const { owner, plan, tls } = blueprint;
  const scheme = tls ? 'HTTPS' : 'HTTP';
  const health = (query: string) => ({ path: `/v1/sys/health?${query}`, port: API_PORT, scheme });
  const data = { name: 'data', mountPath: FOLDERS.data };
  const own = plan.configMapName ? [`-config=${FOLDERS.config}/vault.hcl`] : [];
  return {
    name: CONTAINER,
    image: plan.image,
    command: ['vault', 'server', ...own, `-config=${FOLDERS.config}/coffer.json`],
    env: environmentOf(owner.metadata, scheme.toLowerCase()),
    ports: [
      { name: 'api', containerPort: API_PORT },
      { name: 'cluster', containerPort: CLUSTER_PORT },
    ],
    resources: plan.resources,
    securityContext: { allowPrivilegeEscalation: false, capabilities: { drop: ['ALL'] } },
    // Those serve that are unsealed.
    readinessProbe: { httpGet: health(READY), periodSeconds: 5, failureThreshold: 2 },
    // A busy machine, or much to read, may hold up a start for minutes.
    startupProbe: { httpGet: health(ALIVE), periodSeconds: 5, failureThreshold: 120, timeoutSeconds: 5 },
    livenessProbe: { httpGet: health(ALIVE), periodSeconds: 10, failureThreshold: 6, timeoutSeconds: 5 },
    // Clients hear late that a pod ends: until then it serves them.
    lifecycle: { preStop: { exec: { command: ['sleep', '5'] } } },
    volumeMounts: [...volumesOf(blueprint).map(([, mount]) => mount), ...(plan.storage.kind === 'raft' ? [data] : [])],
  };
}

function environmentOf({ name }: Place, scheme: string): V1EnvVar[] {
  const host = `$(POD_NAME).${namesOf({ name }).internalService}`;
  return [
    { name: 'POD_NAME', valueFrom: { fieldRef: { fieldPath: 'metadata.name' } } },
    { name: 'VAULT_RAFT_NODE_ID', value: '$(POD_NAME)' },
    { name: 'VAULT_API_ADDR', value: `${scheme}://${host}:${String(API_PORT)}` },
    { name: 'VAULT_CLUSTER_ADDR', value: `https://${host}:${String(CLUSTER_PORT)}` },
    // For `kubectl exec`.
    { name: 'VAULT_ADDR', value: `${scheme}://127.0.0.1:${String(API_PORT)}` },
  ];
}

function volumesOf({ owner, plan, tls, hasOwnSeal }: Blueprint): readonly (readonly [V1Volume, V1VolumeMount])[] {
  const names = namesOf(owner.metadata);
  const mounted = (source: Omit<V1Volume, 'name'>, name: string, mountPath: string) =>
    [
      { name, ...source },
      { name, mountPath, readOnly: true },
    ] as const;
  const secret = (secretName: string) => ({ secret: { secretName, defaultMode: 0o440 } });
  return [
    mounted({ configMap: { name: names.config } }, 'config', FOLDERS.config),
    ...(hasOwnSeal ? [] : [mounted(secret(names.sealKey), SEAL_VOLUME, FOLDERS.seal)]),
    ...(tls ? [mounted(secret(tls.secretName), 'tls', FOLDERS.tls)] : []),
    ...(plan.configMapName ? [mounted({ configMap: { name: plan.configMapName } }, 'own', FOLDERS.own)] : []),
  ];
}

const claimOf = (size: string, storageClassName: string | undefined): V1PersistentVolumeClaim => ({
  apiVersion: 'v1',
  kind: 'PersistentVolumeClaim',
  metadata: { name: 'data' },
  spec: {
    accessModes: ['ReadWriteOnce'],
    resources: { requests: { storage: size } },
    ...(storageClassName && { storageClassName }),
  },
});
