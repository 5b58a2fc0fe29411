import type { JsonObject, Operation, RequestContext, RequestError, Response, WriteReview } from '@coffer/sdk';
import type { Transaction } from '@coffer/storage';
import type { HeldRequest } from './approvals.ts';
import type { Access, Authorized, Principal } from './authorization.ts';
import type { Decision } from './decision.ts';
import type { LiveMount, Route } from './mount-table.ts';
import type { Located } from './namespaces.ts';
import type { RequiredMfa } from './step-up-mfa.ts';
import type { TokenEntry } from './tokens.ts';

/** What a request does at another path than its own, such as to one secret of a copy. */
export interface IndirectAccess {
  readonly mount: LiveMount;
  /** Default: that of the request. */
  readonly namespace?: Located['namespace'];
  /** Within the namespace. */
  readonly path: string;
  readonly operation: Operation;
}

/**
 * Writes to another path with the caller's token. The write is authorized and audited like a request of its own, under
 * the same request ID. Call it after the handler's transaction (`afterCommit`), which may run more than once.
 *
 * @throws RequestError as that request would fail
 */
export type Subrequest = (target: SubrequestTarget, data: JsonObject) => Promise<void>;

export interface SubrequestTarget extends Located {
  /** Default: `update`. */
  readonly operation?: 'update' | 'delete';
  /**
   * Only for a request that ends its own caller's access, and must finish all the same. The token is not checked
   * again, and the policies count that it had when that request began.
   */
  readonly outlivesToken?: boolean;
  /** For the deletion of a user: their alias stays, so that an unfinished removal still finds the person by name. */
  readonly keepsAlias?: boolean;
}

/** Reads at other routes for a review, as the caller and without effects. The handler must authorize what it shows. */
export interface Inspector {
  /** Undefined if the route has no plain read, or that fails. @param decision the caller's, for that read */
  read(
    tx: Transaction,
    route: Route,
    namespace: Located['namespace'],
    decision: Decision | undefined,
  ): Promise<Response['data']>;
  /** See `PathSpec.review`. */
  review(tx: Transaction, route: Route, held: HeldRequest): Promise<WriteReview | undefined>;
}

/**
 * What handlers of the core's own engines (`sys/`, `auth/token/`, `identity/`) get: the pipeline makes every context of
 * this form, but only they may look at the additions, through `coreContext`.
 */
export interface CoreRequestContext extends RequestContext {
  /** The request's own transaction on the whole store. */
  readonly transaction: Transaction;
  /** The mount that serves the request. */
  readonly mount: LiveMount;
  /** The caller's token; undefined on unauthenticated paths. */
  readonly token?: TokenEntry | undefined;
  readonly principal?: Principal | undefined;
  /** Of the request itself; undefined where its path needs no policy. */
  readonly decision?: Decision | undefined;
  /** The MFA methods that the request has passed, and its approvals. */
  readonly verifiedMfa?: Access['verifiedMfa'];
  readonly authorizations?: Access['authorizations'];
  /** The caller's reason, or '' for none. An approved request has the one that its approvers saw. */
  readonly reason?: () => string;
  /** The request has `X-Vault-MFA`, which engines do not see. */
  readonly hasMfaHeader?: boolean;
  /** Validates further MFA methods by that header. @throws RequestError as `StepUpMfa.stepUp` */
  readonly stepUp: (required: readonly RequiredMfa[]) => Promise<void>;
  /** See `reauthorize`; undefined where no client asks. */
  readonly reauthorize?: () => Promise<Authorized>;
  /**
   * Repeats the existence check for a caller who may only create or only update. For a handler that writes outside of
   * the transaction.
   *
   * @throws RequestError `permission-denied`
   */
  readonly confirmWrite?: () => Promise<void>;
  /** Of a write with `X-Coffer-If-Match`. The pipeline checks it, unless an external plugin serves the path. */
  readonly conditionalWrite?:
    | {
        /** @throws RequestError `bad-request` unless the result of the plugin's read has the write's ETag */
        checkPluginRead(current: Response | RequestError | undefined): Promise<void>;
      }
    | undefined;
  /** For an `onlyStores` handler, before it calls another service. @throws StorageError on a deposed leader */
  readonly confirmLeadership?: () => Promise<void>;
  /** Has a request done that was held until others approved it; its answer takes the place of this one. */
  readonly release?: (held: HeldRequest) => void;
  /**
   * Writes an audit request entry for each access, once however often the handler runs. Their response entries are
   * written with that of the request.
   *
   * @throws RequestError `audit-failed`
   */
  readonly auditAccesses?: (accesses: readonly IndirectAccess[]) => Promise<void>;
  /**
   * As `auditAccesses`, before the request acts on another namespace: copies its entries there.
   *
   * @param target the full path of that namespace, or of a mount in it
   * @param withData the request's and response's data concern no other namespace
   */
  readonly auditIn?: (target: string, withData?: boolean) => Promise<void>;
  /** Tells the audit entry what the request takes out of a wrapping token. */
  readonly noteUnwrapped?: (content: Response) => void;
  /** Only for paths of built-in mounts that need `sudo`. */
  readonly subrequest?: Subrequest | undefined;
  /** Only for paths with `checksOtherPaths`. */
  readonly inspector?: Inspector | undefined;
  /** Wraps the response, whether or not the client asked for that. The shorter TTL counts. */
  readonly wrapResponse?: (ttlSeconds: number) => void;
  /** The handler refuses for the caller's rules: the answer tells where to ask for the reason, if the caller may. */
  readonly leadToReason?: () => void;
}
