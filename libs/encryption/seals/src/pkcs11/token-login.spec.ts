import { randomUUID } from 'node:crypto';
import { NEVER_ABORTED } from '@coffer/sdk';
import type { LoginPermit } from '@coffer/sdk';
import { guardedLogin } from './token-login.ts';
import type { LoginAttempt } from './token-login.ts';

/** Locks after three failures, which SoftHSM never does. */
function countingToken() {
  const id = randomUUID();
  const token = {
    pin: 'right',
    failures: 0,
    exclusive: [] as boolean[],
    logIn(pin: string, more: Partial<LoginAttempt> = {}) {
      const status = { id, hasFailedLogin: token.failures > 0, isFinalTry: token.failures === 2 };
      const attempt = { token: status, pin, isRetry: false, acquireLogin: undefined, signal: NEVER_ABORTED, ...more };
      return guardedLogin(attempt, async (isExclusive) => {
        token.exclusive.push(isExclusive);
        token.failures = pin === token.pin ? 0 : token.failures + 1;
        if (token.failures === 0) return { bytes: new Uint8Array() };
        return { failure: 'wrong', refusal: { call: 'C_Login', code: 'CKR_PIN_INCORRECT' } };
      });
    },
  };
  return token;
}

const cluster = (pin: LoginPermit['pin']) => ({
  acquireLogin: async () => ({ pin, release: async () => pin !== 'unknown' }),
});

describe('logins to a token', () => {
  it('try a wrong PIN once for the seal and all keys, and the right one still', async () => {
    const token = countingToken();
    await Promise.all([{}, cluster('allowed'), {}].map((more) => token.logIn('wrong', more)));
    expect(token.failures).toBe(1);
    expect(await token.logIn('right', cluster('allowed'))).not.toHaveProperty('failure');
  });

  it('are exclusive for a new PIN, after a failure and on a retry, but not routinely', async () => {
    const token = countingToken();
    for (const pin of ['right', 'right', 'wrong', 'right', 'right']) await token.logIn(pin);
    await token.logIn('right', { isRetry: true });
    expect(token.exclusive).toEqual([true, false, true, true, false, true]);
  });

  it("rely on the token's counter where no active node coordinates them", async () => {
    const token = countingToken();
    for (const pin of ['first', 'second']) await token.logIn(pin, cluster('unknown'));
    expect(token.failures).toBe(1);
  });

  it("follow the cluster's record of a rejection, until it is removed", async () => {
    const token = countingToken();
    expect(await token.logIn('right', cluster('rejected'))).toHaveProperty('failure');
    expect(await token.logIn('right', cluster('allowed'))).not.toHaveProperty('failure');
  });
});
