import type { NamespaceRef } from '@coffer/sdk';
import type { ControlGroup } from './approvals.ts';
import type { RequiredMfa } from './step-up-mfa.ts';

/** What the policies say of a request. Only `permit` may be served as it is. */
export type Decision = Grant | Denial;

export type Grant = GrantDetails & ({ readonly effect: 'permit' } | ({ readonly effect: 'conditional' } & Conditions));

/** What a request has yet to pass. */
export interface Conditions {
  readonly mfaMethods: readonly RequiredMfa[];
  readonly controlGroup: ControlGroup | undefined;
}

interface Explained {
  /** For the audit log and `explain`, never for the client. */
  readonly reason: string;
  /** Set if the policies of a namespace below the token's decided, which the token has through groups there. */
  readonly policyNamespace?: NamespaceRef | undefined;
}

interface GrantDetails extends Explained {
  /** The caller has `sudo` on the path, or is root. */
  readonly sudo: boolean;
  readonly root: boolean;
  /** The path of the granting rule, with its wildcards. */
  readonly rulePath?: string | undefined;
  readonly grantingPolicies: readonly {
    readonly name: string;
    readonly namespaceId: string;
    readonly namespacePath?: string;
  }[];
  /** The other of the two may be decided differently: the transaction that writes checks which one it is. */
  readonly onlyAs?: 'create' | 'update' | undefined;
}

export interface Denial extends Explained {
  /** `not-applicable`: no rule grants or forbids the request, so a descendant namespace may grant it. */
  readonly effect: 'deny' | 'not-applicable';
  readonly cause:
    | 'no-rule'
    | 'deny'
    | 'missing-capability'
    | 'sudo'
    | 'client-address'
    | 'wrapping-time'
    | 'required-parameter'
    | 'parameter-not-allowed'
    | 'condition'
    | 'namespace'
    | 'entity-disabled'
    | 'expired';
}
