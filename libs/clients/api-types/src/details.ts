/** What an error means. Clients ignore types that they do not know. */
export type ErrorDetail =
  | { readonly type: 'outcome-unknown' }
  | { readonly type: 'sealed' | 'no-active-node' | 'deadline-exceeded' | 'rate-limited' }
  | { readonly type: 'unsupported-path' | 'unsupported-operation' | 'namespace-not-found' | 'issuer-not-found' }
  | { readonly type: 'invalid-token' | 'invalid-accessor' | 'mfa-unavailable' }
  | { readonly type: 'role-not-found' | 'audience-mismatch' | 'account-not-authorized' }
  | { readonly type: 'wrong-password' }
  | { readonly type: 'cas-mismatch' }
  | { readonly type: 'invalid-field'; readonly field: string; readonly reason: string }
  | { readonly type: 'approval-required'; readonly approvers: string }
  | { readonly type: 'mfa-required'; readonly methods: readonly { readonly name: string; readonly type: string }[] }
  | { readonly type: 'mfa-failed'; readonly reason: string }
  | { readonly type: 'not-mounted'; readonly namespace: string; readonly path: string }
  | { readonly type: 'private-address'; readonly host: string }
  | { readonly type: 'policy-syntax'; readonly line: number; readonly column: number; readonly reason: string };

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
