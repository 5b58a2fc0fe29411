import type {
  Access,
  Authorization,
  CorePath,
  Decision,
  HeldRequest,
  Inspector,
  LoginAttempt,
  Principal,
  RequiredMfa,
  Route,
  Subrequest,
  TokenEntry,
} from '@coffer/core-api';
import type {
  FieldValues,
  Fields,
  Operation,
  OperationDeclaration,
  ParameterFault,
  Request,
  RequestContext,
  RequestError,
  Response,
  TokenAuth,
} from '@coffer/sdk';
import type { CoreServices, PerformanceSecondary, ReplicationGate } from './node-status.ts';
import type { ExternalEffects } from './serve/external-effects.ts';
import type { ConditionalWrite } from './serve/conditional-write.ts';
import type { HeldWrite } from './serve/held-write.ts';
import { Idempotency } from './serve/idempotency.ts';
import { LeadershipCheck } from './serve/leadership-check.ts';
import type { Reauthorization } from './serve/reauthorization.ts';
import type { WorkDone } from './work-done.ts';

/*
 * The state of one request in the pipeline, by phase: Run, LocatedRun, UnsealedRun, CallerRun, ServingRun. It is one
 * object, to which each phase adds its members. A stage takes the type of its phase, so it cannot read what a later one
 * finds.
 */

/** A request as it was received. */
export interface Run {
  /** As it came, until `locate` puts its path into canonical form. */
  request: Request;
  /** Wall-clock milliseconds at the start. */
  readonly nowMs: number;
  /** That of the request, until `authorize` tells `create` from `update`. */
  operation: Operation;
  readonly warnings: string[];
  /** Added to the response, whichever node gives it. */
  headers: Readonly<Record<string, string>> | undefined;
  /** The request is retried after a change of leader: rate limits have counted it. */
  readonly isRepeated: boolean;
  /** The approvals of a request that a control group held. */
  readonly authorizations: readonly Authorization[] | undefined;
  /** The other names of the object that the request reaches, once `authorize` has looked them up. */
  storedPaths: Access['storedPaths'];
  readonly leadership: LeadershipCheck;
  readonly idempotency: Idempotency;
  /** The approved request that this one has unwrapped: it is served next, and gives the response. */
  released?: HeldRequest;
  /** The held request that this run serves. */
  held?: HeldRequest;
  /** The handler's transaction has committed: the request must not run again. */
  isCommitted?: true;
  /** The MFA methods that it has passed. Shared with its subrequests, since a passcode is accepted once. */
  readonly verifiedMfa: RequiredMfa[];
  /** A handler of this node has made it. See `Subrequest`. */
  isSubrequest?: true;
  /** See `SubrequestTarget.keepsAlias`. */
  keepsAlias?: true;
}

/** After `locate`. A mount, path or operation that does not exist is reported only to an authorized caller. */
export interface LocatedRun extends Run {
  /** Undefined: the node is sealed. */
  readonly services: CoreServices | undefined;
  /** The path ended with a slash as it came. */
  readonly isFolder: boolean;
  route: Route | undefined;
  readonly path: CorePath<unknown> | undefined;
  readonly declared: OperationDeclaration<unknown, Fields> | undefined;
  /** A path about the node itself: it is served sealed or not, and however old the node's state is. */
  readonly aboutNode: boolean;
  /** Set by `typeFields`. */
  fields: FieldValues<Fields> | undefined;
  /** A value that the client sent takes no effect: a write has to say so, even if it has no other response. */
  dropsInput: boolean;
}

/** On an unsealed node. */
export interface UnsealedRun extends LocatedRun {
  readonly services: CoreServices;
  /** Set once a replication secondary has found the path to be one of its own. */
  onSecondary?: ReplicationGate | undefined;
  /** Set on a performance secondary for all other paths: what it cannot serve goes to the primary. */
  performance?: PerformanceSecondary | undefined;
  /** See `AuditEvent.notes`. */
  auditNotes?: unknown[];
}

/** From `identify` on. A path that needs no token has no token, principal or decision. */
export interface CallerRun extends UnsealedRun {
  token: TokenEntry | undefined;
  principal: Principal | undefined;
  decision: Decision | undefined;
  /** For audit devices alone: the valid token that came to a path which needs none, and may act on it. */
  shownToken: TokenEntry | undefined;
  /** Those of the entity of `shownToken`, where audit devices will ask for them. */
  identityPolicies: readonly string[] | undefined;
  /** Why the fields are invalid; reported only to an authorized caller. */
  fieldError: RequestError | undefined;
  /** Faults of valid fields, of which the mount may excuse some. See `rejectIgnoredLimits`. */
  ignoredLimits?: readonly ParameterFault[];
  /** A use of the token was spent on this request, or cannot be. */
  isUseSettled: boolean;
  /** The token expires with this request, and its leases with it. */
  isLastUse?: true;
  /** See `RequestContext.delegatedState`. */
  delegatedState?: unknown;
  /** See `CoreRequestContext.subrequest`. */
  subrequest?: Subrequest;
  /** See `SubrequestTarget.outlivesToken`. */
  outlivesToken?: true;
  /** Set while the cluster is replicated. */
  declareEffect?: RequestContext['declareEffect'];
}

/** Its path exists and its fields are valid: engine code may be called, such as `exists`. */
export interface RoutedRun extends CallerRun {
  route: Route;
  readonly path: CorePath<unknown>;
  fields: FieldValues<Fields>;
  /** The token that its login has created. */
  auth?: TokenAuth | undefined;
  /** What it takes out of a wrapping token. */
  unwrapped?: Response;
  /** The handler's response, before it is wrapped. */
  content?: Response | undefined;
  conditionalWrite?: ConditionalWrite;
  heldWrite?: HeldWrite | undefined;
  inspector?: Inspector;
  /** Of what depends on the target, as it was before the handler first ran. */
  removalWarnings?: readonly string[];
  workDone?: WorkDone;
  /** The same object in each run of the handler: auth methods know by it that they have asked their server. */
  engineRequest?: { readonly of: Request; readonly seen: Request };
  /** When a lease of the response begins: the engine was told its end. */
  leaseFromMs?: number;
}

/** Authorized and audited: the handler may run. Each optional member is set when the handler first needs it. */
export interface ServingRun extends RoutedRun {
  readonly declared: OperationDeclaration<unknown, Fields>;
  readonly reauthorization: Reauthorization;
  readonly effects: ExternalEffects;
  /** A login that counts for lockout. */
  loginAttempt?: LoginAttempt;
  /** The rate limit of a login's role counts it once, however often its transaction runs. */
  roleLimited?: Promise<void>;
  /** Work after the commit has begun: the node may have other services, or be sealed, when it is done. */
  afterCommit?: true;
}

/** A run that is at least in phase `R`, and may be further: for what reports its end, wherever that came. */
export type AtLeast<R extends Run> = R & {
  readonly [K in Exclude<keyof ServingRun, keyof R>]?: ServingRun[K] | undefined;
};

export function newRun(
  request: Request,
  nowMs: number,
  more?: Partial<Pick<Run, 'isRepeated' | 'authorizations' | 'verifiedMfa'>>,
): Run {
  return {
    request,
    nowMs,
    operation: request.operation,
    warnings: [],
    headers: undefined,
    isRepeated: more?.isRepeated ?? false,
    authorizations: more?.authorizations,
    storedPaths: undefined,
    leadership: new LeadershipCheck(),
    idempotency: new Idempotency(),
    verifiedMfa: more?.verifiedMfa ?? [],
  };
}

export const isUnsealed = (run: LocatedRun): run is UnsealedRun => run.services !== undefined;

export const withCaller = (run: UnsealedRun): CallerRun =>
  Object.assign(run, {
    token: undefined,
    principal: undefined,
    decision: undefined,
    shownToken: undefined,
    identityPolicies: undefined,
    fieldError: undefined,
    isUseSettled: false,
  });

export const isRouted = (run: CallerRun): run is RoutedRun =>
  run.route !== undefined && run.path !== undefined && run.fields !== undefined;

export const isServing = (run: Run): run is ServingRun => 'effects' in run;
