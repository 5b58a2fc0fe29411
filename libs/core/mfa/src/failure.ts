import { RequestError } from '@coffer/sdk';
import type { Detail } from '@coffer/sdk';

/**
 * Why a second factor was not accepted. A cause reveals no more than the error's text: a code that was right, but is
 * used, is a `wrong-code` too.
 */
export type MfaCause =
  | 'wrong-code'
  | 'not-enrolled'
  | 'rate-limited'
  | 'denied'
  | 'provider-failed'
  | 'in-progress'
  | 'login-expired'
  | 'login-changed'
  | 'login-exhausted'
  | 'other';

export interface MfaFailure {
  readonly cause: MfaCause;
  /** The text for the error's message. */
  readonly reason: string;
  /** With `rate-limited`: for how long no attempt counts. */
  readonly waitSeconds?: number;
  /** The method that failed, if the failure is about one. */
  readonly methodId?: string;
}

/** Returns the error detail by which clients tell failures apart. */
export const failureDetail = ({ cause, reason, waitSeconds, methodId }: MfaFailure): Detail => ({
  type: 'mfa-failed',
  cause,
  reason,
  wait_seconds: waitSeconds,
  method_id: methodId,
});

/** Returns the error for a pending login that cannot be validated, whatever code is sent. */
export const pendingLoginError = (cause: MfaCause, reason: string): RequestError =>
  new RequestError('bad-request', reason, { detail: failureDetail({ cause, reason }) });
