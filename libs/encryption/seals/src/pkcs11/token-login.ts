import { createHash } from 'node:crypto';
import { KeyedLock } from '@coffer/kernel';
import type { LoginPermit, SigningHost } from '@coffer/sdk';
import type { Answer, Failed, TokenStatus } from './messages.ts';

/** Tokens count these, and lock or erase themselves after a few. */
const WRONG_PIN = new Set(['CKR_PIN_INCORRECT', 'CKR_PIN_INVALID', 'CKR_PIN_LEN_RANGE']);

export const isWrongPin = ({ refusal }: Failed): boolean => WRONG_PIN.has(refusal?.code ?? '');

const REJECTED_BEFORE: Failed = {
  failure: 'the token has rejected this PIN before (CKR_PIN_INCORRECT)',
  refusal: { call: 'C_Login', code: 'CKR_PIN_INCORRECT' },
};
const RESET = "so no PIN is tried: log in once with the HSM's tools to reset its counter";
const UNCOORDINATED: Failed = {
  failure: `the last login to the token failed and no active node coordinates logins, ${RESET}`,
};

// Seals and managed keys may share a token, so these belong to the process.
const logins = new KeyedLock();
/** `stored`: the cluster has a record of the rejection, and decides when it ends. */
const rejections = new Map<string, 'local' | 'stored'>();
const accepted = new Set<string>();

export interface LoginAttempt {
  readonly token: TokenStatus;
  readonly pin: string;
  /** The operator has asked for it, so an earlier rejection does not count. */
  readonly isRetry: boolean;
  /** Undefined for a seal, which has to work without the cluster. */
  readonly acquireLogin: SigningHost['acquireLogin'] | undefined;
  readonly signal: AbortSignal;
}

/**
 * Calls `logIn`, unless the PIN is known to be wrong or may be. `TokenSession.logIn` guards the last attempt. Routine
 * logins with an accepted PIN are not exclusive, because the `TokenLock` would wear out the token's storage.
 */
export async function guardedLogin(
  attempt: LoginAttempt,
  logIn: (isExclusive: boolean) => Promise<Answer>,
): Promise<Answer> {
  const { token, pin, acquireLogin, signal } = attempt;
  const credential = createHash('sha256').update(`${token.id}\0${pin}`).digest('hex');
  const permit = await acquireLogin?.(credential, signal);
  let outcome = 'unknown' as Parameters<LoginPermit['release']>[0];
  try {
    return await logins.run(credential, async () => {
      if (permit && permit.pin !== 'rejected' && rejections.get(credential) === 'stored') rejections.delete(credential);
      const isExclusive = !accepted.has(credential) || attempt.isRetry || token.hasFailedLogin;
      const result = obstacleTo(attempt, permit, rejections.has(credential)) ?? (await logIn(isExclusive));
      if (!('failure' in result)) {
        outcome = 'accepted';
        accepted.add(credential);
        rejections.delete(credential);
      } else if (isWrongPin(result)) {
        outcome = 'rejected';
        accepted.delete(credential);
        rejections.set(credential, rejections.get(credential) ?? 'local');
      }
      return result;
    });
  } finally {
    const isStored = (await permit?.release(outcome)) === true || permit?.pin === 'rejected';
    if (isStored && outcome === 'rejected') rejections.set(credential, 'stored');
  }
}

function obstacleTo(
  { token, isRetry }: LoginAttempt,
  permit: LoginPermit | undefined,
  wasRejectedHere: boolean,
): Failed | undefined {
  if (!isRetry && (wasRejectedHere || permit?.pin === 'rejected')) return REJECTED_BEFORE;
  return token.hasFailedLogin && permit?.pin === 'unknown' ? UNCOORDINATED : undefined;
}
