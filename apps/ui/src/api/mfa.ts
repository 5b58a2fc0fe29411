import type { ErrorDetail } from '@coffer/api-types';

type MfaFailure = Extract<ErrorDetail, { type: 'mfa-failed' }>;

/** Authenticator apps show a code in groups, as `123 456`. A comma would separate two methods in a header. */
export const passcodeOf = (typed: string): string => typed.replaceAll(/[\s,]/g, '');

const SENTENCES: Partial<Record<MfaFailure['cause'], (failure: MfaFailure) => string>> = {
  // The server does not reveal that a code was right, but used.
  'wrong-code': () => 'The code is wrong, or was already used. Enter the next one that your app shows.',
  'not-enrolled': () => 'No authenticator app is set up for your account. Ask an administrator to enroll you.',
  'rate-limited': ({ wait_seconds: seconds }) =>
    `There were too many failed attempts. Try again in ${String(seconds)} ${seconds === 1 ? 'second' : 'seconds'}.`,
  denied: ({ reason }) => `The MFA provider did not approve it (${reason}).`,
  'provider-failed': ({ reason }) => `The MFA provider gave no result (${reason}). Try again, or use another method.`,
  'in-progress': () => 'An earlier push notification is still waiting. Respond to it on your phone first.',
  'login-expired': () => 'The time for the MFA code has run out. Sign in again.',
  'login-changed': () => 'Your account or its auth method has changed meanwhile. Sign in again.',
  'login-exhausted': () => 'This sign-in has used all its MFA attempts. Sign in again.',
};

/** Says why MFA failed, at a login or for a single request, and what to do. */
export const mfaSentence = (failure: MfaFailure): string => SENTENCES[failure.cause]?.(failure) ?? `${failure.reason}.`;

/** Whether the pending login is over, so that no further code can complete it. */
export const endsLogin = ({ cause }: MfaFailure): boolean =>
  cause === 'login-expired' || cause === 'login-changed' || cause === 'login-exhausted';
