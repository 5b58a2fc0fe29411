import type { MaybePromise } from '@coffer/kernel';
import type { JsonObject } from '../request.ts';
import type { ReadableView } from '../storage-view.ts';

/** Where a credential was issued. */
export interface CredentialSource {
  readonly view: ReadableView;
  /** The parts of the issuing path, by parameter name. */
  readonly captures: Readonly<Record<string, string>>;
  readonly nowMs: number;
  /** Paths of the auth methods in the report's scope that accept TLS client certificates. */
  readonly certificateLogins: readonly string[];
}

export interface CredentialState {
  readonly status: 'active' | 'inactive' | 'unknown';
  /** What an operator has to do besides revoking it. */
  readonly remedy?: string;
}

/** A credential that outlives the token which requested it. Tells incident response how to find and revoke it. */
export interface IssuedCredential {
  /** Its name in reports, such as `certificate`. */
  readonly type: string;
  /** The field of the response that identifies it. Reports show its value, so it must not be secret. */
  readonly idField: string;
  /** `idField` is a field of the request instead. */
  readonly isIdInRequest?: true;
  /**
   * The field of the response that clients send to `login`, under the same name. Tokens from such logins count as
   * leaked, and so do those that have the credential's ID under `idField` in `LoginAuth.internal`.
   */
  readonly loginField?: string;
  /** For an X.509 certificate: its serial number in decimal. Tokens from logins with it count as leaked. */
  serialNumber?(id: string): string;
  /** A page of the stored IDs, in order; empty after the last one. The audit log has only their HMACs. */
  ids(source: CredentialSource, after: string | undefined): MaybePromise<readonly string[]>;
  /** The state of one that `ids` does not list. */
  readonly unlisted: CredentialState;
  /** @param expiresMs from `wrap_info`, if the credential was returned in that form */
  state(source: CredentialSource, id: string, expiresMs: number | undefined): MaybePromise<CredentialState>;
  /** The write that revokes it, below the mount. It is made with the responder's token. */
  revocation(source: CredentialSource, id: string): { readonly path: string; readonly data: JsonObject };
}
