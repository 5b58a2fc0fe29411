import type {
  KubernetesObject,
  V1Container,
  V1ObjectMeta,
  V1PodSecurityContext,
  V1PodSpec,
  V1ResourceRequirements,
} from '@kubernetes/client-node';
import type { OwnKind } from '../cluster/cluster.ts';
import type { Condition } from '../cluster/conditions.ts';

export const VAULT_SERVICE: OwnKind = {
  apiVersion: 'vault.security.coreos.com/v1alpha1',
  kind: 'VaultService',
  plural: 'vaultservices',
};

/** A cluster as somebody wants it. The schema in `deploy/operator/crds.yaml` has judged the types. */
export interface VaultService extends KubernetesObject {
  readonly spec: VaultServiceSpec;
  readonly status?: VaultServiceStatus;
}

/** The fields of `spec.pod` that go into the pod template as they are. */
export type PodOptions = Pick<V1ObjectMeta, 'labels' | 'annotations'> &
  Pick<V1Container, 'imagePullPolicy' | 'env' | 'envFrom'> &
  Pick<
    V1PodSpec,
    | 'serviceAccountName'
    | 'automountServiceAccountToken'
    | 'imagePullSecrets'
    | 'tolerations'
    | 'nodeSelector'
    | 'affinity'
    | 'topologySpreadConstraints'
    | 'priorityClassName'
  >;

export interface VaultServiceSpec {
  readonly nodes?: number;
  readonly version?: string;
  readonly baseImage?: string;
  readonly pod?: PodOptions & {
    /** Of the container; or one level deeper, by the container's name. */
    readonly resources?: V1ResourceRequirements & { readonly vault?: V1ResourceRequirements };
    readonly securityContext?: V1PodSecurityContext;
  };
  readonly TLS?: { readonly static?: { readonly serverSecret?: string; readonly clientSecret?: string } };
  readonly backend?: {
    readonly consul?: { readonly address?: string; readonly path?: string; readonly scheme?: string };
  };
  /** More configuration, in the member `vault.hcl`. */
  readonly configMapName?: string;
  readonly storage?: { readonly size?: string; readonly storageClassName?: string };
  /** Members of `sys/storage/raft/snapshot-auto/config/…`, and the name of a Secret with an access key of S3. */
  readonly backup?: Readonly<Record<string, string | number | boolean>> & { readonly credentialsSecret?: string };
}

export interface VaultServiceStatus {
  readonly phase: '' | 'Running';
  readonly initialized: boolean;
  readonly serviceName: string;
  readonly clientPort: number;
  readonly vaultStatus: {
    readonly active: string;
    readonly standby: readonly string[];
    readonly sealed: readonly string[];
  };
  /** The newest that a node has run. */
  readonly version: string;
  /** Pods of the newest version. */
  readonly updatedNodes: readonly string[];
  /** How many pods there are, and how to find them: for `kubectl scale` and autoscalers. */
  readonly nodes: number;
  readonly labelSelector: string;
  /** Tells which schedule the cluster has; '' for none. */
  readonly backupSchedule: string;
  readonly observedGeneration: number;
  readonly conditions: readonly Condition[];
}
