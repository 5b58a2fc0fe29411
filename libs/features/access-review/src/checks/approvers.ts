import type { EntityView, NamespaceRef } from '@coffer/sdk';

/** A factor with fewer approvers than approvals. */
export interface ApproverShortage {
  /** Of the policy. */
  readonly namespace: NamespaceRef;
  readonly groupName: string;
  readonly needed: number;
  readonly remaining: number;
}

export interface Approvers {
  /** The factors that ask for a group of these entities, and would be left short without them. */
  shortagesWithout(entities: readonly EntityView[]): AsyncIterable<ApproverShortage>;
}

declare module '@coffer/core-api' {
  interface KnownParts {
    readonly approvers: Approvers;
  }
}
