import type { ClientSettings } from '@coffer/api-client';

/** A service account, and the pod that uses it, where there is one. */
export interface Workload {
  readonly namespace: string;
  readonly serviceAccount: string;
  /** Its tokens end with it. */
  readonly pod?: { readonly name: string; readonly uid: string };
}

/** As whom, where, and how somebody logs in. */
export interface WorkloadLogin {
  readonly workload: Workload;
  readonly role: string;
  /** Of the auth method, without `auth/`. */
  readonly mountPath: string;
  /** The server that the account's token is for; '' for the API server itself. */
  readonly audience: string;
  readonly server: ClientSettings;
}
