import type { RequestError } from './errors.ts';
import type { JsonObject } from './request.ts';

/** A login that stands for the token of one request: `PathTraits.delegatedLogin`. */
export interface DelegatedLogin {
  /** Of an auth method of the same namespace, which the mount is tuned to use (`delegated_auth_accessors`). */
  readonly accessor: string;
  /** Below that method: `login/ann`. */
  readonly path: string;
  readonly data: JsonObject;
  /** What the client is told where the method refuses it. */
  readonly refusal: RequestError;
}
