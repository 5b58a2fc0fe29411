import { CompactSign } from 'jose';
import { systemClock } from '@coffer/kernel';
import { NEVER_ABORTED } from '@coffer/sdk';
import { duo } from './duo.ts';
import { okta } from './okta.ts';
import { pingid } from './pingid.ts';
import type { Challenge } from './provider.ts';

/** A challenge whose provider responds with these bodies in turn, and is polled without a pause. */
function challengeOf(bodies: readonly unknown[], passcode = '', status = 200): Challenge {
  const left = bodies.map((body) => Buffer.from(typeof body === 'string' ? body : JSON.stringify(body)));
  const send = () => {
    const body = left.shift();
    return body ? Promise.resolve({ status, headers: {}, body }) : Promise.reject(new Error('unexpected request'));
  };
  return {
    username: 'ann',
    passcode,
    remoteAddress: '',
    http: { send, close: () => undefined },
    clock: { ...systemClock, after: (_, run) => systemClock.after(0, run) },
    signal: NEVER_ABORTED,
  };
}

const errorWith = (text: string, code = 'permission-denied') => ({
  code,
  message: expect.stringContaining(text) as unknown,
});

describe('Duo', () => {
  const settings = {
    integrationKey: 'i',
    secretKey: 's',
    apiHostname: 'duo.invalid',
    pushInfo: '',
    usePasscode: false,
  };
  const verify = (preauth: string, result: string, status?: number) => {
    const responses = [{ result: preauth }, { txid: 't' }, { result: 'waiting' }, { result }];
    return duo.verify(
      settings,
      challengeOf(
        responses.map((response) => ({ stat: 'OK', response })),
        '',
        status,
      ),
    );
  };

  it('accepts an approved push', () => expect(verify('auth', 'allow')).resolves.toBeUndefined());

  it.each([
    ['a user who is not enrolled', 'enroll', 'allow', 'is not enrolled'],
    ['a blocked user', 'deny', 'allow', 'did not approve'],
    ['a denied push', 'auth', 'deny', 'did not approve'],
  ])('rejects %s', (_, preauth, result, text) =>
    expect(verify(preauth, result)).rejects.toMatchObject(errorWith(text)),
  );

  it('accepts no approval with an error status', () =>
    expect(verify('allow', 'allow', 500)).rejects.toMatchObject(errorWith('status 500', 'outside-failed')));
});

describe('Okta', () => {
  const settings = {
    organization: 'acme',
    apiToken: 't',
    domain: 'invalid',
    isProduction: true,
    matchesPrimaryEmail: false,
  };
  const verify = ({
    users = ['ann'],
    factorStatus = 'ACTIVE',
    factorResult = 'SUCCESS',
    passcode = '',
    status = 200,
  }) => {
    const factors = ['push', 'token:software:totp'].map((factorType) => ({
      id: 'f',
      factorType,
      status: factorStatus,
    }));
    return okta.verify(
      settings,
      challengeOf([users.map((id) => ({ id })), factors, { factorResult }], passcode, status),
    );
  };

  it.each(['', '123456'])('accepts a verified factor, with the passcode %j', (passcode) =>
    expect(verify({ passcode })).resolves.toBeUndefined(),
  );

  it.each([
    ['an ambiguous user', { users: ['ann', 'bob'] }, 'more than one Okta user'],
    ['an unknown user', { users: [] }, 'no Okta user'],
    ['an inactive factor', { factorStatus: 'PENDING_ACTIVATION' }, 'no active factor'],
    ['a replayed passcode', { passcode: '123456', factorResult: 'PASSCODE_REPLAYED' }, 'rejected the passcode'],
    ['a denied push', { factorResult: 'REJECTED' }, 'not approved: REJECTED'],
  ])('rejects %s', (_, options, text) => expect(verify(options)).rejects.toMatchObject(errorWith(text)));

  it('accepts no approval with an error status', () =>
    expect(verify({ status: 500 })).rejects.toMatchObject(errorWith('status 500', 'outside-failed')));
});

describe('PingID', () => {
  const file = `use_base64_key=${btoa('key')}\ntoken=t\norg_alias=o\nidp_url=https://pingid.invalid`;
  const verify = async (errorId: number, key = 'key') => {
    const signed = await new CompactSign(Buffer.from(JSON.stringify({ responseBody: { errorId } })))
      .setProtectedHeader({ alg: 'HS256' })
      .sign(Buffer.from(key));
    return pingid.verify(pingid.settingsOf({ settings_file_base64: btoa(file) }), challengeOf([signed]));
  };

  it('accepts a signed approval', () => expect(verify(200)).resolves.toBeUndefined());

  it('rejects a denied push', () => expect(verify(400)).rejects.toMatchObject(errorWith('did not approve')));

  it('rejects an approval that another key has signed', () =>
    expect(verify(200, 'other')).rejects.toMatchObject(errorWith('no valid signature', 'outside-failed')));
});
