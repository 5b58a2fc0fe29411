import type {
  Acl,
  Authorization,
  Decision,
  HeldRequest,
  LoginAttempt,
  OutsideWork,
  Permit,
  Receipt,
  Route,
  TokenEntry,
} from '@coffer/core-api';
import type {
  Fields,
  FieldValues,
  Operation,
  OperationDeclaration,
  PathDeclaration,
  Request,
  RequestError,
  TokenAuth,
} from '@coffer/sdk';
import type { AssumedLead } from './assumed-lead.ts';
import type { CoreServices } from './node-status.ts';
import type { Outcome } from './outcome.ts';
import type { WorkDone } from './work-done.ts';

/** What the stages learn about one request on its way; each sets its own part and reads those before. */
export interface Run {
  /** As it came, until `locate` gives its path the one spelling. */
  request: Request;
  /** Its path ended with a slash as it came. */
  isFolder?: true;
  /** Wall-clock milliseconds at the start. */
  readonly nowMs: number;
  services?: CoreServices;
  /** A path about the node itself: it is served sealed or not, and however old the node's state is. */
  aboutNode?: true;
  /** It was judged without a read barrier, and nothing has made up for that yet. */
  assumedLead?: AssumedLead | undefined;
  route?: Route;
  path?: PathDeclaration<unknown>;
  declared?: OperationDeclaration<unknown, Fields>;
  fields?: FieldValues<Fields>;
  /** Why the fields could not be typed; told to who may use the path. */
  fieldError?: RequestError;
  readonly warnings: string[];
  /** A value that the client sent takes no effect: a write has to say so, even if it has no other response. */
  dropsInput?: boolean;
  token?: TokenEntry;
  /** For audit devices alone: the good token that came to a path which needs none, and may act on it. */
  shownToken?: TokenEntry;
  acl?: Acl | undefined;
  /** Those of the token's entity, where audit devices will ask for them. */
  identityPolicies?: readonly string[];
  /** `create` told from `update`. */
  operation: Operation;
  decision?: Decision;
  /** Of others, for a request that was held until they approved it. */
  readonly authorizations?: readonly Authorization[];
  /** The request that this one was sent for: it is done next, and answers. */
  released?: HeldRequest;
  /** A login that counts for lockout. */
  loginAttempt?: LoginAttempt;
  /** The token that its login has made. */
  auth?: TokenAuth | undefined;
  /** Beside those of the answer, whichever node gives it. */
  headers?: Readonly<Record<string, string>> | undefined;
  /** The request goes the whole way again: it was counted before. */
  readonly isRepeated?: true;
  /** Of a login, by the limit of the role that it has found: it counts once, however often its transaction runs. */
  roleJudged?: Promise<void>;
  /** See `AuditEvent.notes`. */
  auditNotes?: unknown[];
  /** What the client gets, once the audit devices know. */
  outcome?: Outcome;
  workDone?: WorkDone;
  /** The handler may run. */
  serving?: true;
  /** What it does outside of the store. */
  outside?: OutsideWork;
  /** The token has paid for this request, or cannot. */
  isUseSettled?: true;
  /** The token ends with this request, and its leases with it. */
  isLastUse?: true;
  /** Judges what its handler writes by itself. */
  permit?: Permit;
  /** Of a request that can be sent again. */
  receipt?: Receipt | undefined;
  /** When a lease of the answer begins: the engine was told its end. */
  leaseFromMs?: number;
  /** Of the mount's gate. */
  pass?: number;
  /** Work after the commit has begun: the node may have other services, or be sealed, when it is done. */
  afterCommit?: true;
}
