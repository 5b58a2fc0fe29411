/** What an error means. Clients ignore types that they do not know. */
export type ErrorDetail =
  | { readonly type: 'outcome-unknown' }
  | { readonly type: 'sealed' | 'no-active-node' | 'deadline-exceeded' | 'rate-limited' }
  | { readonly type: 'unsupported-path' | 'unsupported-operation' | 'namespace-not-found' | 'issuer-not-found' }
  | { readonly type: 'invalid-token' | 'invalid-accessor' | 'mfa-unavailable' }
  | { readonly type: 'role-not-found' | 'audience-mismatch' | 'account-not-authorized' }
  | { readonly type: 'wrong-password' }
  | { readonly type: 'cas-mismatch' }
  | { readonly type: 'temporary-access-denied' }
  | { readonly type: 'lease-lost' }
  | { readonly type: 'restore-needs-force'; readonly is_ancestor: boolean }
  | {
      readonly type: 'restore-loses-secrets';
      readonly objects: readonly Readonly<Record<'type' | 'name' | 'namespace' | 'mount', string>>[];
    }
  | { readonly type: 'invalid-field'; readonly field: string; readonly reason: string }
  | { readonly type: 'approval-required'; readonly approvers: string }
  | { readonly type: 'mfa-required'; readonly methods: readonly { readonly name: string; readonly type: string }[] }
  | {
      readonly type: 'mfa-failed';
      readonly cause: MfaCause;
      readonly reason: string;
      readonly method_id?: string;
      readonly wait_seconds?: number;
    }
  | { readonly type: 'not-mounted'; readonly namespace: string; readonly path: string }
  | { readonly type: 'private-address'; readonly host: string; readonly field: string; readonly reason: string }
  | { readonly type: 'policy-syntax'; readonly line: number; readonly column: number; readonly reason: string };

/** Why a second factor was not accepted. After a cause that begins with `login-`, the user has to log in again. */
type MfaCause =
  | 'wrong-code'
  | 'not-enrolled'
  | 'rate-limited'
  | 'denied'
  | 'provider-failed'
  | 'in-progress'
  | 'login-expired'
  | 'login-changed'
  | 'login-exhausted'
  | 'other';

/** What one of a response's `warnings` means. */
export interface WarningDetail {
  readonly type:
    | 'access-may-remain'
    | 'backup-not-stored'
    | 'shares-uncertain'
    | 'records-undecryptable'
    | 'path-length-zero'
    | 'root-omits-urls';
  readonly warning: string;
}
