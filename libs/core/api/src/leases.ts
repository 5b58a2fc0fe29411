import type { MaybePromise } from '@coffer/kernel';
import type { NamespaceRef, Operation, SecretGrant } from '@coffer/sdk';
import type { AppliedBatch, Transaction } from '@coffer/storage';
import type { Principal } from './authorization.ts';
import type { NewLease } from './services.ts';
import type { RequiredMfa } from './step-up-mfa.ts';
import type { BatchTokenFacts, TokenEntry } from './tokens.ts';

/** What a lease keeps of the request that got it, so that the request can be authorized again. */
export interface LeaseRequest {
  readonly operation: Operation;
  readonly remoteAddress: string;
  /** The names of the policies that granted it, or its last renewal. */
  readonly policies: readonly string[];
  readonly verifiedMfa?: readonly RequiredMfa[];
  readonly wasApproved?: true;
}

/** What the policies of a batch token depend on, besides its namespace and entity. */
export type BatchTokenRules = Pick<
  TokenEntry,
  'policies' | 'noIdentityPolicies' | 'loginAlias' | 'creators' | 'limits'
>;

/** A lease as stored. Frozen. */
export interface LeaseEntry {
  /** `database/creds/readonly/<24 characters>`, `auth/userpass/login/ann/h<salted token id>`. */
  readonly id: string;
  readonly namespace: NamespaceRef;
  /** Of the mount that revokes it. */
  readonly mountAccessor: string;
  readonly path: string;
  /** Token whose end revokes it: of a batch token's secret the parent, or ''. For the lease of a token, that token. */
  readonly saltedTokenId: string;
  readonly issuedMs: number;
  readonly lastRenewedMs: number;
  /** 0: never. */
  readonly expiresMs: number;
  readonly renewable: boolean;
  readonly ttlSeconds: number;
  readonly maxTtlSeconds: number;
  /** When its batch token, or its token for temporary access, ends: no renewal goes beyond. Absent for others. */
  readonly batchTokenExpiresMs?: number;
  /** That batch token, whose revocation revokes it. Optional in stored records. */
  readonly batchToken?: BatchTokenFacts & { readonly saltedId: string; readonly rules?: BatchTokenRules };
  /** Absent for the lease of a token, an imported lease, and one from before data format 9. */
  readonly request?: LeaseRequest;
  /** A secret's type and internal data; absent for the lease of a token. */
  readonly secret?: {
    readonly type: string;
    readonly internal: Readonly<Record<string, unknown>>;
    readonly data?: Readonly<Record<string, unknown>>;
  };
  /** See `SessionTermination`. */
  readonly terminateSessions?: true;
  /** Last failure to revoke; given up for now after the last attempt. */
  readonly revokeError?: string;
  readonly irrevocable?: boolean;
  readonly revokeAttempts?: number;
  /** Of a wrapping token, which anybody may make: no quota counts it. */
  readonly isWrapping?: boolean;
}

/** The lease of a token. All its members are stored (`RowForm`): they are part of the data format. */
export interface TokenLease {
  readonly namespace: NamespaceRef;
  readonly mountAccessor: string;
  readonly path: string;
  readonly saltedTokenId: string;
  readonly expiresMs: number;
  readonly issuedMs: number;
  readonly renewable: boolean;
  readonly ttlSeconds: number;
  /** See `LeaseEntry`. */
  readonly isWrapping?: boolean;
}

/** Narrows a search of the leases of batch tokens. Empty: all. */
export interface BatchLeaseScope {
  readonly saltedId?: string;
  /** The ID of the tokens' entity, or of their namespace if they have none. */
  readonly owner?: string;
}

/** Revokes the leases of revoked batch tokens. */
export interface BatchTokenLeases {
  revokeOfBatchTokens(
    scope: BatchLeaseScope,
    isRevoked: (token: BatchTokenFacts) => MaybePromise<boolean>,
  ): Promise<void>;
}

/**
 * Marks leases, so that their revocation has `RequestContext.terminateSessions`, also in a retry or on another node.
 * Call it before revoking their tokens, which starts their revocation in the background.
 */
export interface SessionTermination {
  markLease(namespace: NamespaceRef, id: string): Promise<void>;
  markLeasesOfToken(token: { readonly saltedId: string; readonly type: string }): Promise<void>;
  markBatchLeasesOfEntity(entityId: string): Promise<void>;
}

/** The tokens that one request revokes. */
export interface RevokedTokens {
  /** That of the request. */
  readonly namespace: NamespaceRef;
  /** What the request names, such as an accessor. A repetition has the same subject, but finds no tokens. */
  readonly subject: string;
  readonly saltedIds: readonly string[];
  /** Their children become orphans. */
  readonly keepsChildren?: boolean;
  /** Batch tokens are not stored, so their leases are searched as in `BatchTokenLeases`. They are revoked already. */
  readonly batch?: {
    readonly scopes: readonly BatchLeaseScope[];
    readonly isRevoked: (token: BatchTokenFacts) => MaybePromise<boolean>;
  };
}

/** Tells a request that revokes tokens what has become of their leases. */
export interface LeaseConfirmation {
  /**
   * Calls `revoke`, and then waits until the leases of the tokens and of their descendants are revoked.
   *
   * @param waits false if the request accepts that they are only queued: see `wantsConfirmation`
   * @throws RequestError `bad-request` that names the leases whose credentials may still be valid. Those that a restore
   *   has lost and listed always count, since no queue will end them
   */
  confirmRevocation<T>(tokens: RevokedTokens, revoke: () => Promise<T>, waits?: boolean): Promise<T>;
  /** The salted IDs of the tokens that `revokePrefix` would end, without their children. */
  tokensOfPrefix(namespace: NamespaceRef, prefix: string): Promise<readonly string[]>;
}

/** Finds service tokens by the path that issued them. */
export interface TokensByPath {
  /** Yields pages of their salted IDs. @param prefix ends with `/` */
  tokensBelow(namespace: NamespaceRef, prefix: string, pageSize: number): AsyncIterable<readonly string[]>;
}

/** Revokes leases by who holds them. */
export interface LeasesByHolder {
  /** Searches the leases of a namespace's tokens, and queues the revocation of those that match. */
  revokeMatching(namespaceId: string, matches: (lease: LeaseEntry) => Promise<boolean>): Promise<void>;
  /** Whether the leases from before data format 9 have been indexed by their holders. */
  hasHolderIndex(): Promise<boolean>;
  /**
   * As `revokeMatching`, but reads only the leases of some holders, in all namespaces. It needs `hasHolderIndex`.
   *
   * @param holderIds IDs of entities, and `TokenSource.id`s
   */
  revokeOfHolders(holderIds: Iterable<string>, matches: (lease: LeaseEntry) => Promise<boolean>): Promise<void>;
}

/** Finds the leases of secrets by the token whose end revokes them. */
export interface LeasesByToken {
  ofToken(saltedTokenId: string): AsyncIterable<LeaseEntry>;
  /** Those of an entity's batch tokens, also as an agent or its user. */
  ofBatchTokens(entityId: string): AsyncIterable<LeaseEntry>;
}

export interface LeasesByPath {
  /** The leases whose IDs begin with a prefix, such as that of a mount. */
  below(namespace: NamespaceRef, prefix: string): AsyncIterable<LeaseEntry>;
}

/**
 * Finds leases by their due time from an index in the store (`sys/expire/due/<time>/<id>`): start-up reads what is due
 * soon, not what exists. Revocation is retried with growing waits, at most so many at a time.
 */
export interface LeaseManager {
  /**
   * Writes the lease of a secret into the request's transaction; returns what the client is told.
   *
   * @throws RequestError `lease-quota-exceeded`
   */
  registerSecret(
    tx: Transaction,
    grant: SecretGrant,
    from: {
      readonly namespace: NamespaceRef;
      readonly mountAccessor: string;
      readonly path: string;
      readonly saltedTokenId: string;
      readonly data: Readonly<Record<string, unknown>>;
      readonly tokenExpiresMs: number;
      /** The lease of a batch token's secret ends with the token at the latest; a service token's end revokes it. */
      readonly tokenType?: 'service' | 'batch';
      /** It ends with a token for temporary access too, so that it is no longer valid even while Coffer is down. */
      readonly isTemporaryAccess?: boolean;
      /** The caller's token. */
      readonly token?: TokenEntry | undefined;
      /** Left out where the path needs no policy. */
      readonly request?: LeaseRequest | undefined;
      /** From when on it counts, where the engine was told already; now if left out. */
      readonly issuedMs?: number;
      /** The request has called no other system, so it has not created the secret there. */
      readonly hasCreatedNothing?: boolean;
    },
  ): MaybePromise<{
    readonly leaseId: string;
    readonly ttlSeconds: number;
    readonly renewable: boolean;
    readonly warnings: readonly string[];
  }>;
  /** Writes the lease of a new token. @throws RequestError `lease-quota-exceeded`, but for a root token */
  registerToken(tx: Transaction, lease: TokenLease, counted: Pick<NewLease, 'role' | 'isRoot'>): MaybePromise<void>;
  /**
   * Call it in the transaction that writes a renewed token. It moves the lease if the token now ends earlier. After an
   * extension the lease stays, and is moved when its old time comes.
   */
  renewToken(tx: Transaction, lease: TokenLease, renewedMs: number, previousExpiresMs: number): MaybePromise<void>;
  /**
   * Call it before `dropToken` for a token that was renewed. It commits the token's expiry to the index of due times,
   * whose logged keys tell a report of lost writes whether the token was revoked or has expired.
   */
  prepareTokenEnd(namespace: NamespaceRef, path: string, saltedTokenId: string): MaybePromise<void>;
  /** Removes the lease of a token that goes, wherever it stands in the index. */
  dropToken(tx: Transaction, namespace: NamespaceRef, path: string, saltedTokenId: string): MaybePromise<void>;
  get(namespace: NamespaceRef, id: string): MaybePromise<LeaseEntry | undefined>;
  /**
   * @param caller whose right counts if that of the lease's own token is unknown
   * @throws RequestError `bad-request`, also if the token that got the lease may no longer request it
   */
  renew(
    namespace: NamespaceRef,
    id: string,
    incrementSeconds: number,
    caller?: Principal,
  ): Promise<{
    readonly leaseId: string;
    readonly ttlSeconds: number;
    readonly renewable: boolean;
    readonly warnings: readonly string[];
  }>;
  /** `sync`: resolves when it is revoked; otherwise when that it will be is stored. */
  revoke(
    namespace: NamespaceRef,
    id: string,
    options: { readonly sync: boolean; readonly force?: boolean },
  ): Promise<void>;
  /** Why the secret of a deleted lease may still be valid. Kept until `revokePrefix` with `force` dismisses it. */
  revocationWarning(namespace: NamespaceRef, id: string): Promise<string | undefined>;
  /**
   * @returns the first revocation warnings under the prefix, also those of earlier revocations
   * @throws RequestError for leases of held mounts, unless `force` or `dropHeld` removes them without revoking; as
   *   `rejectRestored`, unless `force` removes those
   */
  revokePrefix(
    namespace: NamespaceRef,
    prefix: string,
    options: { readonly sync: boolean; readonly force: boolean; readonly dropHeld?: boolean },
  ): Promise<readonly string[]>;
  /** @throws RequestError `bad-request` if a takeover is pending, and a lease under the prefix is the original's */
  rejectRestored(namespace: NamespaceRef, prefix: string): Promise<void>;
  /** @throws RequestError `bad-request` while a restore lists a lost lease under the prefix, which may be '' */
  rejectListed(namespace: NamespaceRef, prefix: string): Promise<void>;
  /** Looks again for due leases, since a mount is no longer held. */
  resumeDue(): void;
  /** @param isBelowExpired tells whether the token ends because it or an ancestor has expired */
  revokeByToken(saltedTokenId: string, isBelowExpired?: () => Promise<boolean>): Promise<void>;
  list(namespace: NamespaceRef, prefix: string): MaybePromise<readonly string[]>;
  /** Shows all leases that have an end, some in each transaction. */
  each(visit: (tx: Transaction, lease: NewLease) => MaybePromise<void>): Promise<void>;
  countExpired(groupsOf: LeaseGroups): ExpiredCounts;
}

/** The groups in which a lease is counted. */
export type LeaseGroups = (lease: LeaseEntry) => Promise<readonly string[]>;

/** Counts the expired tokens, and the expired secrets whose revocation is paused. */
export interface ExpiredCounts {
  /** Reads the leases that have expired or changed since the last call. */
  refresh(): Promise<void>;
  of(group: string): number;
  /** Its owner passes on every batch. */
  applied(batch: AppliedBatch): void;
  /** Its owner calls this when leases change their groups. */
  reset(): void;
}
