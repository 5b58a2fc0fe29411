import type { MaybePromise } from '@coffer/kernel';
import type { GrantTerms } from './define-secret-type.ts';
import type { EntityView } from './engine.ts';
import type { DefinedIntent } from './work/intent.ts';
import type { OffLoopWork } from './work/off-loop-work.ts';
import type { AccountClaim } from './outbound/external-account.ts';
import type { Fields } from './fields/field.ts';
import type { JsonObject, Request } from './request.ts';
import type { StorageView } from './storage-view.ts';

/** The caller, as far as an engine may know. */
export interface Caller {
  readonly accessor: string;
  readonly displayName: string;
  /** Its name for people, such as `worker (AppRole)`. External plugins do not get it. */
  readonly clientName?: () => string;
  /** For a request that a control group has released. External plugins do not get it. */
  readonly approval?: { readonly approvers: readonly string[]; readonly reason: string } | undefined;
  readonly entityId: string;
  /**
   * What is known of the entity, for templates; undefined for a token without one. What logins say of an alias is that
   * of the token's own login, as in its policies.
   */
  entity(): MaybePromise<EntityView | undefined>;
  /** An agent that acts for the entity, below a ceiling: it is not to get what proves to be that entity. */
  readonly actsForAnother?: boolean;
  /**
   * Whether a response that names many paths must omit this one: a policy forbids it, or restricts its `list`.
   *
   * @param path below the mount
   */
  readonly isDenied?: (path: string, operation: Request['operation']) => boolean;
  /**
   * As `isDenied`, and also where the path has a control group, or MFA, a parameter or wrapping constraint that this
   * request does not meet. For responses that include what another path returns.
   */
  readonly isRestricted?: (path: string, operation: Request['operation']) => boolean;
  /**
   * Whether this request would also be served as a `create`, and with these parameters in place of its own. For a write
   * that does what otherwise only a creation can.
   */
  readonly mayCreate?: (parameters: Request['data']) => boolean;
  readonly policies: readonly string[];
  /** To show, not to judge by: who makes a token for another chooses it. */
  readonly metadata: Readonly<Record<string, string>>;
  readonly tokenType: 'service' | 'batch';
  /** The token's own for types whose contents belong to tokens (`SingletonMount`); its accessor for all others. */
  readonly saltedTokenId: string;
  readonly numUses: number;
  readonly orphan: boolean;
}

/** What a request asks for without sending it as parameters, such as the names in a CSR. */
export interface ImpliedParameters {
  /** Where the values are from, for the error: `the CSR`. */
  readonly source: string;
  readonly fields: Fields;
  /** By field name; empty ones count as not sent. Called only if a rule restricts parameters. */
  readonly values: () => JsonObject;
  /** They stand in for parameters that the caller omitted, so only a rule that lists values restricts them. */
  readonly areDefaults?: boolean;
}

/** One run of a handler. */
export interface RequestContext {
  readonly request: Request;
  /** `create` where the path tells it from `update`. */
  readonly operation: Request['operation'];
  readonly view: StorageView;
  /** Undefined on unauthenticated paths. */
  readonly caller?: Caller | undefined;
  /** `DelegatedLogin.state`, once that login has succeeded. Undefined if the client sent a token. */
  readonly delegatedState?: unknown;
  /** In `SecretType.revoke`, after a leak or an offboarding: whoever still uses the secret must lose it. */
  readonly terminateSessions?: boolean | undefined;
  /** In `SecretType.revoke`: nobody has revoked the lease. Its TTL is over, or that of its token. */
  readonly hasExpired?: boolean | undefined;
  /** In `SecretType.revoke`: when the lease was issued, in wall-clock milliseconds. Absent in external plugins. */
  readonly leaseIssuedMs?: number | undefined;
  /** The path below the mount. */
  readonly relativePath: string;
  /** Wall-clock milliseconds, one moment for the whole run. */
  readonly nowMs: number;
  /** Adds a warning to the envelope or, without one, to `X-Coffer-Warning`. It never changes the status. */
  warn(text: string): void;
  /**
   * For an `ordinary` operation of which only some requests have another `WriteEffect`, such as a login that consumes a
   * single-use credential. Call it before the write. Absent without replication, and in external plugins.
   *
   * @throws RequestError 503 for `irreversible`, while strict replication has no secondary
   */
  readonly declareEffect?: ((effect: 'withdrawal' | 'irreversible') => void) | undefined;
  /** Whether the caller may send a stored credential to a new address. Engines call `credentialGuard`. */
  readonly mayMoveCredentials?: () => Promise<boolean>;
  /**
   * Applies the caller's `allowed_parameters` and `denied_parameters` to these values. Absent in external plugins.
   *
   * @throws RequestError `permission-denied`
   */
  readonly authorizeImplied?: (implied: ImpliedParameters) => void;
  /** `SystemView.claim`, until the request has ended. Engines call `claimAccount` or `claimRotation`. */
  readonly claim?: (claim: AccountClaim) => Promise<void>;
  /**
   * Runs on another thread what this request needs and what takes long (the hash of a password). Clients take turns;
   * what a client has given up is not begun; and a handler that runs again gets the former result of the same work.
   *
   * @throws what the function throws; RequestError 503 where too much waits, 504 where the client went away
   */
  offLoop<A extends readonly unknown[], T>(work: OffLoopWork<A, T>, ...args: A): Promise<T>;
  /**
   * Does something outside of the store, once for the request however often its handler runs: a later run gets the
   * first one's result. `begin` stores what undoing needs, and comes before the effect. What was begun is settled in
   * the handler's own batch. If that is not written, it is undone at once.
   * A request that another node has to finish, since the lead moved, begins anew there.
   *
   * The result must say all that the handler needs of the effect, names and passwords included: what a later run makes
   * up itself is another one. Calls are told apart by their intent and their order. The operation declares `runs:
   * 'active'`. For handlers alone: what renews or revokes is repeated until it succeeds.
   *
   * @throws what `work` throws; what it had begun is undone. In a copy of a cluster, see `IntentType.onlyCreates`
   */
  outside<D extends object, T>(
    intent: DefinedIntent<never, D>,
    work: (begin: (data: D) => Promise<void>, signal: AbortSignal) => Promise<T>,
  ): Promise<T>;
  /**
   * What a lease with these terms gets if it is granted now, by the rules that the core will follow: for `VALID UNTIL`
   * and the like. In `renew` it judges from the lease's issue on, and `ttlSeconds` is 0 where nothing is left.
   */
  leaseTerms(terms: Pick<GrantTerms, 'ttlSeconds' | 'maxTtlSeconds'>): LeaseEnd;
  /**
   * For logins that learn only from a server outside whose password they try: a directory finds one user by several
   * names, and each name would have its own guesses. Undefined where nobody is locked out.
   *
   * @param id the same by all names
   */
  readonly account?: ((id: string) => Account) | undefined;
}

/** A user whose wrong passwords count together, by all names. A refusal must look like that of a wrong password. */
export interface Account {
  /** Whether there were too many: no password is to be tried. */
  isBarred(): boolean;
  /** Counts a password that was tried, once for a request. A right one is refused, too, where others were quicker. */
  admits(isRight: boolean): boolean;
}

export interface LeaseEnd {
  readonly ttlSeconds: number;
  /** Wall-clock milliseconds. */
  readonly expiresMs: number;
}
