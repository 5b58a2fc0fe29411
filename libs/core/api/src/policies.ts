import type { MaybePromise } from '@coffer/kernel';
import type { JsonObject, NamespaceRef, Operation } from '@coffer/sdk';
import type { ControlGroup } from './approvals.ts';
import type { RequiredMfa } from './step-up-mfa.ts';
import type { TokenEntry } from './tokens.ts';

export type Capability =
  | 'create'
  | 'read'
  | 'update'
  | 'patch'
  | 'delete'
  | 'list'
  | 'scan'
  | 'subscribe'
  | 'recover'
  | 'sudo'
  | 'deny'
  | 'root';

/** Why a request was allowed or refused; for the audit log and `explain`, never for the client. */
export interface Decision {
  readonly allowed: boolean;
  /** The caller has `sudo` on the path. */
  readonly sudo: boolean;
  readonly root: boolean;
  /** Policies whose rule decided. */
  readonly grantingPolicies: readonly {
    readonly name: string;
    readonly namespaceId: string;
    readonly namespacePath?: string;
  }[];
  readonly reason: string;
  /** Set if the policies of a namespace below the token's decided, which the token has through groups there. */
  readonly policyNamespace?: NamespaceRef;
  /**
   * The write is allowed as this alone: whoever writes asks again, in the transaction that writes, whether it still is.
   */
  readonly onlyAs?: 'create' | 'update';
  /** The request is allowed once others have approved it. */
  readonly controlGroup?: ControlGroup;
  /** The request is allowed once it has passed all of these. Never empty. */
  readonly mfaMethods?: readonly RequiredMfa[];
}

/** The compiled rules of one caller. */
export interface Acl {
  /**
   * @param path within the namespace; all spellings that the router takes for one path are judged alike
   * @param operation `create` or `update` told apart already
   * @param wantsSudo prefers a descendant namespace's grant with `sudo` to an unconditional one without
   */
  decide(
    namespace: NamespaceRef,
    path: string,
    operation: Operation,
    data: JsonObject,
    wrapTtlSeconds: number | undefined,
    wantsSudo?: boolean,
  ): Decision;
  /** Without the policies of namespaces below this one. Left out by an ACL of one namespace. */
  downTo?(namespace: NamespaceRef): Acl;
  /** Sorted; `['deny']` if none, `['root']` for root. */
  capabilities(namespace: NamespaceRef, path: string): readonly Capability[];
  /** Whether the rule that decides is a `deny`; false where no rule matches, or one only lacks the capability. */
  denies(namespace: NamespaceRef, path: string, operation: Operation): boolean;
  /** Whether events of a type may be heard that are about a path: `subscribe`, and its `subscribe_event_types`. */
  maySubscribe(namespace: NamespaceRef, path: string, eventType: string): boolean;
  /** Whether any rule could grant anything below a prefix (`sys/internal/ui/mounts`). */
  touches(namespace: NamespaceRef, prefix: string): boolean;
  /** For `sys/internal/ui/resultant-acl`. */
  describe(): {
    readonly root: boolean;
    readonly exactPaths: Readonly<Record<string, { readonly capabilities: readonly string[] }>>;
    readonly globPaths: Readonly<Record<string, { readonly capabilities: readonly string[] }>>;
  };
}

/** A rule of one of a token's policies that says nothing to it. */
export interface SilentRule {
  readonly policy: string;
  readonly namespace: NamespaceRef;
  /** As it is written. */
  readonly path: string;
  /** Where the policy says it. */
  readonly line: number;
  readonly capabilities: readonly Capability[];
  /** When its policy ended, in milliseconds since 1970; undefined: nothing fills a placeholder of its path. */
  readonly endedMs?: number;
}

export interface StoredPolicy {
  readonly name: string;
  readonly namespaceId: string;
  readonly text: string;
  readonly version: number;
  readonly casRequired: boolean;
  /** Whether a write has named a `cas`: without it, older nodes omit `version` from reads. */
  readonly usesCas?: boolean;
  /** Without it, a rule with `mfa_methods` denies its path, as it did in the release that stored the policy. */
  readonly supportsMfa?: boolean;
  /** Whether values of templates may hold `/`, or `*` and `+`; off unless the operator says so. */
  readonly allowSlashes?: boolean;
  readonly allowWildcards?: boolean;
  /** Milliseconds since 1970; 0: never. */
  readonly expiresMs: number;
  readonly modifiedMs: number;
}

export interface PolicyStore {
  get(namespace: NamespaceRef, name: string): MaybePromise<StoredPolicy | undefined>;
  list(namespace: NamespaceRef): MaybePromise<readonly string[]>;
  /**
   * Compiled and cached by (namespace id, names and versions, template values).
   *
   * @param address the client's; left out, rules for some addresses grant nothing
   */
  aclFor(entry: TokenEntry, address?: string): MaybePromise<Acl>;
  /** What the compiled rules of a token lack, though its policies say it. */
  silentRules(entry: TokenEntry, namespace?: NamespaceRef): Promise<readonly SilentRule[]>;
  /** Names of the policies that a token has in a namespace (default: its own), also from its entity and groups. */
  namesOf(entry: TokenEntry, namespace?: NamespaceRef): MaybePromise<readonly string[]>;
  /**
   * What tokens may do if a policy said something else. Nothing is stored.
   *
   * @param text undefined: if there were no such policy
   */
  ifChanged(
    namespace: NamespaceRef,
    name: string,
    text: string | undefined,
  ): Promise<(entry: TokenEntry, address: string) => Promise<Acl>>;
  /** The ACL of a list of policies alone, without a token. */
  aclOf(namespace: NamespaceRef, policies: readonly string[]): MaybePromise<Acl>;
}
