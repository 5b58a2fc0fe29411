import type { NamespaceRef } from '@coffer/sdk';
import type { ControlGroup } from './approvals.ts';
import type { Capability } from './policies.ts';
import type { RequiredMfa } from './step-up-mfa.ts';

/** What the policies say of a request. Only `permit` may be served as it is. */
export type Decision = Grant | Denial;

export type Grant = GrantDetails & ({ readonly effect: 'permit' } | ({ readonly effect: 'conditional' } & Conditions));

/** What a request has yet to pass. */
export interface Conditions {
  readonly mfaMethods: readonly RequiredMfa[];
  readonly controlGroup: ControlGroup | undefined;
}

/** The policy that a rule belongs to. */
export interface RuleSource {
  readonly name: string;
  readonly namespaceId: string;
  /** Left out for the root namespace. */
  readonly namespacePath?: string;
}

/** A rule that took part in a decision. */
export interface DecidingRule {
  readonly policy: RuleSource;
  readonly rule: {
    /** With the policy's namespace and with wildcards. Templates are filled. */
    readonly path: string;
    readonly line?: number;
    readonly capabilities: ReadonlySet<Capability>;
    /** The capabilities that it grants only to clients at other addresses. */
    readonly elsewhere?: ReadonlySet<Capability>;
  };
}

interface Explained {
  /**
   * The rules that denied the request, or those that granted it and those that added a condition. Reports print these.
   * It is left out where no rule decided, as for a root token.
   */
  readonly decidedBy?: readonly DecidingRule[] | undefined;
  /** Set if a rule for another path to the same object denied the request: that path, with its namespace. */
  readonly otherPath?: string | undefined;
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
  readonly grantingPolicies: readonly RuleSource[];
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
