import { useState } from 'react';
import { ApiError, detailOf, sentenceOf } from '../../api/api-error.ts';
import { endsLogin, mfaSentence } from '../../api/mfa.ts';
import { fieldError } from '../../parts/field-error.ts';
import type { RunLogin, SecondFactor } from '../../session/logins.ts';

const UNUSED_SECRET =
  'If you added this account to your authenticator app just now, remove it: you will get a new key.';

function reasonOf(error: unknown): string {
  const mfa = detailOf(error, 'mfa-failed');
  if (mfa) return mfaSentence(mfa);
  if (detailOf(error, 'wrong-password')) return 'The username or password is incorrect.';
  if (detailOf(error, 'invalid-token')) return 'The token is unknown, expired or revoked.';
  if (!(error instanceof ApiError)) return error instanceof Error ? error.message : '';
  return error.status === 403 ? 'Permission denied: check your credentials and the auth method.' : sentenceOf(error);
}

interface Login {
  /** Set while the login waits for MFA. */
  readonly factor: SecondFactor | undefined;
  /** Why the last attempt failed; '' if it did not, or if `codeError` says why. */
  readonly failure: string;
  readonly codeError: ApiError | undefined;
  readonly isBusy: boolean;
  readonly run: RunLogin;
  /** Abandons the login that waits for MFA. */
  readonly restart: () => void;
}

/** The state of a login, from its credentials through MFA. @param maxAge what an application requires, in seconds */
export function useLogin(signedIn: () => Promise<void> | void, maxAge: number | undefined): Login {
  const [factor, setFactor] = useState<SecondFactor>();
  const [failure, setFailure] = useState('');
  const [codeError, setCodeError] = useState<ApiError>();
  const [isBusy, setBusy] = useState(false);
  const clearFailure = (): void => {
    setFailure('');
    setCodeError(undefined);
  };
  const fail = (error: unknown): void => {
    const mfa = detailOf(error, 'mfa-failed');
    if (mfa?.cause === 'wrong-code' && mfa.method_id) {
      setCodeError(fieldError(mfa.method_id, mfaSentence(mfa)));
      return;
    }
    const sentences = ['Sign-in failed.', reasonOf(error)];
    if (mfa && endsLogin(mfa)) {
      if (factor?.secrets.size) sentences.push(UNUSED_SECRET);
      setFactor(undefined);
    }
    setFailure(sentences.join(' '));
  };
  const run: RunLogin = async (login, isInWindow = false) => {
    clearFailure();
    setBusy(!isInWindow);
    try {
      const next = await login(maxAge);
      if (next) setFactor(next);
      else await signedIn();
    } catch (error) {
      fail(error);
    } finally {
      setBusy(false);
    }
  };
  const restart = (): void => {
    clearFailure();
    setFactor(undefined);
  };
  return { factor, failure, codeError, isBusy, run, restart };
}
