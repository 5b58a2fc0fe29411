import type { MaybePromise } from '@coffer/kernel';
import type { NamespaceRef } from '@coffer/sdk';
import type { ShownFactors } from './second-factor.ts';

/** An entry of a rule's `mfa_methods`. */
export interface RequiredMfa {
  /** Of the policy: the method is looked up there, then in each ancestor. */
  readonly namespace: NamespaceRef;
  /** The name or ID of the method. */
  readonly name: string;
}

export interface StepUpRequest extends ShownFactors {
  readonly requestId: string;
  /** Of the token; '' for none. */
  readonly entityId: string;
  /** Of the token. */
  readonly namespace: NamespaceRef;
  readonly required: readonly RequiredMfa[];
}

/** MFA for a single request. */
export interface StepUpMfa {
  /**
   * Validates all required methods, and consumes their passcodes. Runs on the active node.
   *
   * @throws RequestError `permission-denied`; no passcode is consumed then
   */
  stepUp(request: StepUpRequest): Promise<void>;
  /** Whether an entry of `mfa_methods`, in a policy of the namespace, names a method. */
  hasMethod(namespace: NamespaceRef, name: string): MaybePromise<boolean>;
  /** Why a token cannot pass these methods, whatever it sends; undefined if it can. */
  obstacleTo(request: Pick<StepUpRequest, 'entityId' | 'namespace' | 'required'>): Promise<string | undefined>;
}
