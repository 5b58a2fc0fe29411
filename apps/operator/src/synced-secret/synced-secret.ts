import type { KubernetesObject } from '@kubernetes/client-node';
import type { OwnKind } from '../cluster/cluster.ts';
import type { Condition } from '../cluster/conditions.ts';

export const SYNCED_SECRET: OwnKind = {
  apiVersion: 'secrets.coffer/v1alpha1',
  kind: 'SyncedSecret',
  plural: 'syncedsecrets',
};

/** A Secret of Kubernetes that is to hold what a secret of Coffer does. */
export interface SyncedSecret extends KubernetesObject {
  readonly spec: {
    /** Below `/v1/`: `secret/data/app`. */
    readonly path: string;
    /** By which the service account logs in. */
    readonly role: string;
    readonly serviceAccountName?: string;
    /** Of the auth method. */
    readonly mountPath?: string;
    /** The server that the token is for. Needed with `address`. */
    readonly audience?: string;
    /** Of Coffer; the operator's own settings where left out. */
    readonly address?: string;
    readonly namespace?: string;
    /** Authorities of that server, in PEM. */
    readonly caCert?: string;
    /** `30s`, `5m`. */
    readonly refreshInterval?: string;
    /** The server tells of changes, beside that. */
    readonly instantUpdates?: boolean;
    readonly target?: {
      /** That of the resource if left out. */
      readonly name?: string;
      readonly type?: string;
      /** Keys of the Secret, and those of the secret that they take their values from. All, where left out. */
      readonly keys?: Readonly<Record<string, string>>;
    };
  };
  readonly status?: { readonly conditions?: readonly Condition[] };
}
