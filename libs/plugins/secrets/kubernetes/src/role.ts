import { collection } from '@coffer/sdk';

export const ROLE_TYPES = ['Role', 'ClusterRole'] as const;
export type RoleType = (typeof ROLE_TYPES)[number];

/** For whom tokens are made, and where. One of `serviceAccountName`, `kubernetesRoleName` and `rules` is not ''. */
export interface Role {
  /** `*` for all. */
  readonly namespaces: readonly string[];
  /** Whether a request has set `namespaces`: an empty list reads as null until then. */
  readonly hasNamespaceList?: boolean;
  /** As it was written, in JSON or YAML; '' for none. A namespace may be listed, or have its labels. */
  readonly namespaceSelector: string;
  /** In seconds; 0: the mount's. */
  readonly defaultTtlSeconds: number;
  readonly maxTtlSeconds: number;
  /** Undefined: those of the cluster. */
  readonly audiences?: readonly string[] | undefined;
  /** An account that is there already. */
  readonly serviceAccountName: string;
  /** A role that is there already, for accounts that are made. */
  readonly kubernetesRoleName: string;
  readonly roleType: RoleType;
  /** Of a role that is made with each account, as they were written. */
  readonly rules: string;
  readonly nameTemplate: string;
  readonly labels?: Readonly<Record<string, string>> | undefined;
  readonly annotations?: Readonly<Record<string, string>> | undefined;
}

export const roles = collection<Role>('role/');
