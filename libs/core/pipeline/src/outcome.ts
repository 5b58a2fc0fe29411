import type { RequestEvent, SecondFactorDemand } from '@coffer/core-api';
import type { Detail, Response, TokenAuth } from '@coffer/sdk';
import { RequestError } from '@coffer/sdk';

export interface Answered {
  readonly kind: 'answered';
  readonly response: Response | undefined;
  readonly auth?: TokenAuth | undefined;
  /** In the place of a token: what the login has yet to show. */
  readonly demand?: SecondFactorDemand | undefined;
  readonly warnings: readonly string[];
  /** Of the warnings that stages add; the handler's are in `response`. */
  readonly details?: readonly Detail[];
  readonly mountType: string;
  /** Of a read; see `ConditionalWrite`. */
  readonly etag?: string;
  /** See `AuditEvent.events`. */
  readonly events?: readonly RequestEvent[];
}

/** The error with which a read reports a missing object. Its ETag lets a write create that object. */
export class ErrorWithEtag extends RequestError {
  readonly etag: string;

  constructor({ code, clientTexts, cause, data, detail }: RequestError, etag: string) {
    super(code, clientTexts, { cause, data, detail });
    this.etag = etag;
  }
}

/** What became of a request. */
export type Outcome =
  | Answered
  | { readonly kind: 'failed'; readonly error: RequestError }
  /** The active node's own answer. */
  | { readonly kind: 'relayed'; readonly rendered: Rendered };

/** An answer, ready to be sent by any protocol. */
export interface Rendered {
  readonly status: number;
  readonly headers: Readonly<Record<string, string>>;
  readonly body: string | Uint8Array | AsyncIterable<Uint8Array> | undefined;
  /** It gives the client a token: that is no stranger any more. */
  readonly givesToken?: true;
}
