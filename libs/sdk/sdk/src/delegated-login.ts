import type { Clock, Log } from '@coffer/kernel';
import type { RequestError } from './errors.ts';
import type { JsonObject } from './request.ts';
import type { OffLoop } from './work/off-loop-work.ts';

/** A login that stands for the token of one request: `PathTraits.delegatedLogin`. */
export interface DelegatedLogin {
  /** Of an auth method of the same namespace, which the mount is tuned to use (`delegated_auth_accessors`). */
  readonly accessor: string;
  /** Below that method: `login/ann`. */
  readonly path: string;
  readonly data: JsonObject;
  /** What the client is told where the method refuses it. */
  readonly refusal: RequestError;
  /**
   * Replaces `Connection.clientCertificates` for the login. The path must have verified that the client holds the key
   * of the first one.
   */
  readonly clientCertificates?: readonly string[];
  /** The handler receives it as `RequestContext.delegatedState`. */
  readonly state?: unknown;
}

/** What `PathTraits.delegatedLogin` may use. */
export interface DelegationContext {
  readonly clock: Clock;
  readonly log: Log;
  readonly nowMs: number;
  readonly offLoop: OffLoop;
}
