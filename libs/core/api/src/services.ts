import type { MaybePromise } from '@coffer/kernel';
import type { AliasClaim, EntityView, NamespaceRef, Request, Response, WrapInfo } from '@coffer/sdk';
import type { Transaction } from '@coffer/storage';
import type { HeldRequest } from './approvals.ts';
import type { PartVerdict, RoutedRequest } from './part-stage.ts';
import type { ShownBy, TokenEntry } from './tokens.ts';
import type { Route } from './mount-table.ts';
import type { PolicyGroup } from './policies.ts';

/** The entity of a login. */
export interface LoginEntity {
  readonly id: string;
  /** A disabled entity cannot log in. */
  readonly disabled: boolean;
  /** This login has made it. */
  readonly isNew?: boolean;
}

/** By what a token has its entity. */
export type TokenIdentity = Pick<TokenEntry, 'entityId' | 'loginAlias'>;

/** The ids of an entity. */
export interface EntityIds {
  /** Its own comes first, then those of entities that were merged into it. */
  readonly own: readonly string[];
  /** Those of its groups, and of all above them. */
  readonly groups: readonly string[];
}

/** The entity of a token, after merges, with the policies that it gives that token. */
export interface ResolvedEntity {
  /** '' for none. */
  readonly id: string;
  /** Also if it is deleted. */
  readonly isDisabled: boolean;
  /** See `Identity.policiesOf`. */
  readonly policies: readonly string[];
  /** Those of its groups in descendant namespaces. The same list until the entity or a group changes. */
  readonly descendantPolicies: readonly NamespacePolicies[];
  /** `Identity.versionOf` in the token's namespace, where that is the entity's own and its policies apply. */
  readonly version?: string;
}

/** Entities and their aliases, as far as logins and policies need them. */
export interface Identity {
  /**
   * Finds or makes (in the login's transaction) the entity of an alias, and notes the alias's metadata. Only a new
   * alias gets `customMetadata`: after that, operators own it.
   */
  entityForLogin(
    tx: Transaction,
    mountAccessor: string,
    alias: AliasClaim & { readonly customMetadata?: Readonly<Record<string, string>> },
    namespace: NamespaceRef,
  ): MaybePromise<LoginEntity>;
  /**
   * Makes the entity a member of the external groups with one of these aliases on the mount, and takes it out of the
   * mount's other ones. Without a list, it only leaves the groups that none of its logins could confirm.
   */
  followLogin(
    tx: Transaction,
    entityId: string,
    mountAccessor: string,
    groupAliases: readonly string[] | undefined,
  ): MaybePromise<void>;
  /** The groups that a login would also be in, directly or not, if it had more than these group aliases. */
  groupsBeyond(
    namespace: NamespaceRef,
    mountAccessor: string,
    groupAliases: readonly string[],
  ): Promise<readonly PolicyGroup[]>;
  /** The entity of an alias, as it would be without the groups of the alias's mount. Undefined for a new entity. */
  entityBesideMount(
    namespace: NamespaceRef,
    mountAccessor: string,
    aliasName: string,
  ): Promise<EntityBesideMount | undefined>;
  /**
   * Signs an identity token for a mount or a sync destination, on the active node.
   *
   * @throws RequestError `bad-request` if the key is missing or does not allow the audience
   */
  pluginToken(
    workload: Workload,
    wanted: { audience: string; ttlSeconds: number; apiAddress: string },
  ): Promise<string>;
  /** @throws RequestError `bad-request` unless the namespace has this key for plugin identity tokens */
  requireTokenKey(namespace: NamespaceRef, name: string): Promise<void>;
  /** Removes, soon after the transaction, all aliases on a mount that is gone. */
  forgetMount(tx: Transaction, mountAccessor: string, namespace: NamespaceRef): void;
  /**
   * The token of an agent, which another issuer has made (JWT); see `TokenStore.lookup`.
   *
   * @throws RequestError `permission-denied` for one that is good, and lets nobody in
   */
  agentToken(token: string, saltedId: string, request: ShownBy): Promise<TokenEntry | undefined>;
  /** The ceiling policies of an entity. Undefined unless it is a registered agent. */
  agentCeiling(namespace: NamespaceRef, entityId: string): Promise<readonly string[] | undefined>;
  /** Whether a policy limits any registered agent. */
  isAgentCeiling(namespace: NamespaceRef, policy: string): MaybePromise<boolean>;
  /** With its groups of all namespaces, whose names may clash: templates and claims take `entityOf`. */
  entity(entityId: string): MaybePromise<EntityView | undefined>;
  /** With the groups of its own namespace and what the transaction has written, as of a login. */
  entityIn(tx: Transaction, entityId: string): MaybePromise<EntityView | undefined>;
  /**
   * The entity as the policies of a token may see it: what logins say of an alias comes from the token's own login, so
   * that another one cannot change what the token may do.
   *
   * @param namespace where group names are read
   */
  entityOf(token: TokenIdentity, namespace: NamespaceRef): MaybePromise<EntityView | undefined>;
  /**
   * All IDs that the tokens and audit entries of an entity may carry, given any of them: merges change neither. Also
   * after its deletion. While it exists, its present ID comes first.
   */
  linkedIds(entityId: string, tx?: Transaction): MaybePromise<readonly string[]>;
  /** Of the oldest of `linkedIds`, in milliseconds since 1970. Undefined if it is deleted, or one time is unknown. */
  entityCreatedMs(entityId: string): MaybePromise<number | undefined>;
  /** The other entities of the same person, whose aliases have the same address in another spelling. */
  duplicateIds(entityId: string): Promise<readonly string[]>;
  /** Whether tokens of the entity are good for nothing: it is gone, or it or one of its duplicates is disabled. */
  isBarred(entityId: string, tx?: Transaction): MaybePromise<boolean>;
  stateOf(entityId: string): Promise<EntityState | undefined>;
  /**
   * Names of the policies that come from the entity and its groups in its own namespace.
   *
   * @param tx sees what it wrote itself, as of a login
   */
  policiesOf(entityId: string, namespace: NamespaceRef, tx?: Transaction): MaybePromise<readonly string[]>;
  resolve(token: Pick<TokenEntry, 'entityId' | 'namespace' | 'noIdentityPolicies'>): MaybePromise<ResolvedEntity>;
  /** The ancestors whose entities may be in groups of this namespace. */
  memberNamespaces(namespace: NamespaceRef): MaybePromise<readonly NamespaceRef[]>;
  /** Before a namespace is deleted: takes the entities and groups of its ancestors out of its groups. Repeatable. */
  removeAncestorMembers(namespace: NamespaceRef): Promise<void>;
  /** Ids by which a rule may name an entity; what the transaction wrote itself counts. */
  idsOf(tx: Transaction, entityId: string): MaybePromise<EntityIds>;
  /** Whether the members of such a group would count for a control group in a policy of the namespace. */
  hasApproverGroup(namespace: NamespaceRef, key: 'group_names' | 'group_ids', value: string): MaybePromise<boolean>;
  /** The IDs of the enabled entities in such a group or its subgroups. One may come several times. */
  approversIn(namespace: NamespaceRef, key: 'group_names' | 'group_ids', value: string): AsyncIterable<string>;
  hasGroup(tx: Transaction, groupId: string): MaybePromise<boolean>;
  /** Changes with whatever `policiesOf` or `entityOf` could see of the entity and its groups; a cache key. */
  versionOf(entityId: string, namespace: NamespaceRef): MaybePromise<string>;
}

/** What a lease is for, as quotas look at it. */
export interface LeasePlace {
  readonly namespace: NamespaceRef;
  /** Of the request that gets it, within the namespace. */
  readonly path: string;
  readonly mountAccessor: string;
  /** Of a login, where a quota looks at it. */
  readonly role?: string | undefined;
}

/** A lease that begins. */
export interface NewLease extends LeasePlace {
  readonly id: string;
  /** Of a root token, which may be made however many leases there are. */
  readonly isRoot?: boolean;
}

/** Limits of requests and leases. */
export interface Quotas {
  /** Counts a lease. @throws RequestError `lease-quota-exceeded` where there are too many already */
  addLease(tx: Transaction, lease: NewLease): MaybePromise<void>;
  /** Counts a lease no more. */
  removeLease(tx: Transaction, lease: Pick<NewLease, 'namespace' | 'id'>): MaybePromise<void>;
  isCounted(tx: Transaction, lease: Pick<NewLease, 'namespace' | 'id'>): MaybePromise<boolean>;
  /** For a token that has no lease, but may not begin where there is no room for one. @throws as `addLease` */
  refuseFull(tx: Transaction, place: LeasePlace): MaybePromise<void>;
  /** As far as this node knows, before an engine makes what would get no lease. @throws as `addLease` */
  refuseKnownFull(place: LeasePlace): void;
  /** The role of a login, where a quota counts the leases of roles. @param found see `LoginAuth.role` */
  roleForLease(asked: RoutedRequest, found?: string): MaybePromise<string | undefined>;
  /**
   * Counts a request against the rate limit of another path of its namespace that it reads or writes. A request counts
   * once for each limit, including that of its own path.
   *
   * @throws RequestError `quota-exceeded`
   */
  countAccess(request: Request, path: string): Promise<void>;
  /** Counts a login for the rate limit of the role that it has found, unless that was known when it came. */
  judgeFoundRole(asked: RoutedRequest, role: string): MaybePromise<PartVerdict | undefined>;
}

/** Keeps an answer until its wrapping token asks for it once. */
export interface Wrapping {
  wrap(
    tx: Transaction,
    response: Response,
    request: Request,
    ttlSeconds: number,
    wrappedAccessor: string | undefined,
  ): MaybePromise<WrapInfo>;
  /**
   * The response of a wrapping token whose one use the request has spent.
   *
   * @returns undefined for a token that stands for a request
   */
  responseOf(tx: Transaction, spent: TokenEntry): Promise<Response | undefined>;
  /** The request and the client that obtained a wrapping token. */
  originOf(reader: Pick<Transaction, 'getParsed'>, saltedId: string): Promise<WrappingOrigin | undefined>;
  /** Keeps a request until others have approved it. Who unwraps the token then has it done. */
  hold(tx: Transaction, held: HeldRequest, request: Request, route?: Route): Promise<WrapInfo>;
  /** Records that a released request has run, or why it failed. @param error must not contain any of its data */
  finish(accessor: string, error: string | undefined, isOutdated?: boolean): Promise<void>;
}

export interface WrappingOrigin {
  readonly path: string;
  /** Of the requester. Both are undefined for a login. The entity is optional in stored records. */
  readonly saltedTokenId: string | undefined;
  readonly entityId: string | undefined;
  readonly held: Pick<HeldRequest, 'namespace' | 'path' | 'authorizations'> | undefined;
}

/** What offboarding needs besides an `EntityView`. */
export interface EntityState {
  /** Otherwise it is enabled, or its SCIM client can enable it. */
  readonly isDisabledByOperator: boolean;
  /** It was created together with its only alias, as by a first login, and that alias has not changed since. */
  readonly isCreatedForAlias: boolean;
  readonly updatedMs: number;
  /** Of its registration as an agent. */
  readonly agentId: string | undefined;
  /** In all namespaces. An identity provider sets the members of a managed one. */
  readonly directGroups: readonly Readonly<{ id: string; name: string; namespaceId: string; isManaged: boolean }>[];
}

/** Knows who uses the cluster. */
export interface Activity {
  /** Notes that a token was used which is good. Costs no write. */
  used(token: TokenEntry, nowMs: number): void;
  /**
   * When a service token was last used, as the active node knows it.
   *
   * @returns milliseconds since 1970; undefined where no use is known
   */
  lastUseMs(saltedId: string): MaybePromise<number | undefined>;
}

/** Makes passwords for engines. */
export interface Passwords {
  /**
   * @throws RequestError `bad-request` if the namespace has no password policy of that name; left out, Vault's default
   * counts
   */
  generate(namespace: NamespaceRef, policyName?: string): Promise<string>;
}

/** What an entity gets through the groups of one namespace. The names refer to that namespace. */
export interface NamespacePolicies {
  readonly namespace: NamespaceRef;
  readonly policies: readonly string[];
  readonly groups: readonly { readonly name: string; readonly policies: readonly string[] | null }[];
}

/** See `Identity.entityBesideMount`. */
export interface EntityBesideMount {
  /** Its ID, and those that it had before merges. */
  readonly ids: readonly string[];
  /** Its own, without those of groups. */
  readonly policies: readonly string[];
  /** The groups that it stays in, directly or not. */
  readonly groups: readonly PolicyGroup[];
  /** The groups that it is in only through the mount. */
  readonly endingGroupIds: ReadonlySet<string>;
  readonly hasAliasElsewhere: boolean;
}

/** The subject of a plugin identity token, and its signing key. */
export interface Workload {
  readonly namespace: NamespaceRef;
  readonly childIssuer: 'plugins' | 'secrets-sync';
  readonly subject: string;
  /** Empty or undefined for the default key. */
  readonly keyName: string | undefined;
}
