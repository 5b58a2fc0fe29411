import type { Detail } from './details.ts';
import type { LoginAuth, TokenAuth } from './login.ts';
import type { SecretGrant } from './secret-type.ts';

/** An answer in the protocol's own form: no envelope. */
export interface RawResponse {
  readonly status: number;
  readonly contentType: string;
  /** What is streamed is sent piece by piece, no faster than it is taken; a failure breaks the connection off. */
  readonly body: Uint8Array | string | AsyncIterable<Uint8Array>;
  /** The streamed body has no last piece, like a log: where the client loses its authorization, it ends normally. */
  readonly endless?: boolean;
  readonly headers?: Readonly<Record<string, string>>;
}

/** Whether a body comes piece by piece. */
export const isStreamed = (body: RawResponse['body'] | undefined): body is AsyncIterable<Uint8Array> =>
  typeof body === 'object' && Symbol.asyncIterator in body;

/** Set by the wrapping service: stands for the answer that it keeps. */
export interface WrapInfo {
  readonly token: string;
  readonly accessor: string;
  readonly ttlSeconds: number;
  /** RFC 3339 with nanoseconds, UTC. */
  readonly creationTime: string;
  readonly creationPath: string;
  readonly wrappedAccessor?: string;
}

/** What a handler answers. `undefined` in its place: 404 for read and list, 204 for the rest. */
export interface Response {
  readonly data?: Readonly<Record<string, unknown>>;
  /** Part of a read's ETag, so that it covers what `data` masks. It must change with every write. */
  readonly revision?: string | undefined;
  /** Log the caller in: the pipeline makes the token. */
  readonly login?: LoginAuth;
  /** A token made already (by the token store itself). */
  readonly auth?: TokenAuth;
  /** Lease what `data` holds: the pipeline registers the lease. */
  readonly secret?: SecretGrant;
  /** A lease as renewed or looked up. */
  readonly lease?: { readonly id: string; readonly durationSeconds: number; readonly renewable: boolean };
  readonly wrapInfo?: WrapInfo;
  /** `mount_type`, where it is not the type of the mount that serves the request. */
  readonly mountType?: string;
  /** Part of the body, like `data`, so the status is 200. An operation that returns 204 calls `context.warn`. */
  readonly warnings?: readonly string[];
  /** What the warnings mean, for clients that ask for `details`. */
  readonly details?: readonly Detail[];
  /** The accessor of what `data` holds, told with the wrapping token if the answer is wrapped. */
  readonly wrappedAccessor?: string;
  /** A status other than the usual one for the operation (404 with `data` for a deleted version, 202 …). */
  readonly status?: number;
  /** Older `sys/` endpoints show the members of `data` beside it, too. */
  readonly alsoAtTopLevel?: boolean;
  /** Only `data` is sent, without the envelope (`sys/health`, `sys/seal-status`, …). */
  readonly bare?: boolean;
  readonly headers?: Readonly<Record<string, string>>;
  readonly raw?: RawResponse;
  /**
   * Work that follows once what the handler wrote was committed. Its answer takes the place of this one, whose lease it
   * keeps: it can grant none itself.
   */
  readonly afterCommit?: () => Promise<FollowUp | undefined>;
}

/** An answer after the commit: too late for a lease or a token. */
export type FollowUp = Omit<Response, 'secret' | 'login' | 'afterCommit'>;
