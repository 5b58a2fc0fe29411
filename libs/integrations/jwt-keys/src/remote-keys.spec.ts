import { httpClient } from '@coffer/http-client';
import { silentLog } from '@coffer/kernel';
import { ManualClock } from '@coffer/testing';
import { TestIssuer, issuerKey, signedToken } from '@coffer/testing/issuer';
import type { KeySource } from './key-source.ts';
import { joinedKeys } from './key-source.ts';
import { discoverIssuer } from './issuer.ts';
import { remoteKeys } from './remote-keys.ts';
import { keysOfSet } from './verification-key.ts';
import { verifyJwt } from './verify-jwt.ts';

const clock = new ManualClock();
const [patient, impatient] = [httpClient({ timeoutMs: 60_000 }), httpClient({ timeoutMs: 300 })];
let issuer: TestIssuer;
const client: typeof patient = {
  ...patient,
  send: (request) => (issuer.mood === 'silent' ? impatient : patient).send(request),
};
let source: KeySource;

const login = () => verifyJwt(issuer.token({ sub: 'ann' }, clock.nowMs()), source);

beforeEach(async () => {
  issuer = await TestIssuer.open();
  source = remoteKeys({ url: () => issuer.keysUrl, client, clock, log: silentLog });
});

afterEach(() => {
  issuer.close();
});

describe('remoteKeys', () => {
  it('asks once for all who come', async () => {
    await Promise.all(Array.from({ length: 20 }, login));
    await login();
    expect(issuer.asked).toEqual(['/keys']);
  });

  it('knows a new key as soon as a token has it, and the old one no more', async () => {
    const old = issuer.token({ sub: 'ann' }, clock.nowMs());
    await verifyJwt(old, source);
    issuer.rotate('second', 'ES256');
    expect(await login()).toMatchObject({ sub: 'ann' });
    await expect(verifyJwt(old, source)).rejects.toThrow('no known key');
  });

  it('forgets a key that the issuer has withdrawn, though nobody came in a while', async () => {
    const old = issuer.token({ sub: 'ann' }, clock.nowMs());
    await verifyJwt(old, source);
    issuer.rotate('second');
    await clock.advance(301_000);
    await expect(verifyJwt(old, source)).rejects.toThrow('no known key');
  });

  it('knows a new key of an old name, too', async () => {
    await login();
    issuer.rotate('first');
    expect(await login()).toMatchObject({ sub: 'ann' });
  });

  it.each(['nonsense', 'failing', 'silent'] as const)('serves by known keys while the issuer is %s', async (mood) => {
    await login();
    issuer.mood = mood;
    await clock.advance(3_600_000);
    expect(await login()).toMatchObject({ sub: 'ann' });
    await expect(verifyJwt(signedToken({}, issuerKey('unknown')), source)).rejects.toThrow('no known key');
  });

  it.each([
    ['nonsense', 'not a JSON object'],
    ['failing', 'the server responded with status 500'],
    ['silent', 'no response within 0.3 s'],
  ] as const)('says what is wrong where nothing is known and the issuer is %s', async (mood, message) => {
    issuer.mood = mood;
    await expect(login()).rejects.toMatchObject({
      code: 'outside-failed',
      message: expect.stringContaining(message) as unknown,
    });
    issuer.mood = 'well';
    expect(await login()).toMatchObject({ sub: 'ann' });
  });

  it('has the issuer asked a few times only, however many tokens come of keys that nobody has', async () => {
    await login();
    const forged = signedToken({}, issuerKey('unknown'));
    const flood = async () => {
      for (let sent = 0; sent < 50; sent++) await expect(verifyJwt(forged, source)).rejects.toThrow('no known key');
    };
    await flood();
    expect(issuer.asked.length).toBeLessThanOrEqual(5);
    const before = issuer.asked.length;
    await clock.advance(5_000);
    await flood();
    expect(issuer.asked.length).toBe(before + 1);
  });

  it('leaves out what is no key for signatures', async () => {
    const [key] = issuer.keys;
    const jwk = key?.publicKey.export({ format: 'jwk' });
    const odd = [
      null,
      'key',
      {},
      { kty: 'oct', k: 'AAAA', alg: 'HS256' },
      { ...jwk, use: 'enc' },
      { ...jwk, alg: 'none' },
    ];
    expect(keysOfSet({ keys: odd })).toEqual([]);
    expect(keysOfSet({ keys: [...odd, jwk, { ...jwk, use: 'jwt-svid' }, { ...jwk, use: 'x509-svid' }] })).toHaveLength(
      2,
    );
    expect(keysOfSet({ key: jwk })).toBeUndefined();
  });
});

describe('joinedKeys', () => {
  it('serves by the keys of one issuer while another is away', async () => {
    const other = remoteKeys({ url: () => `${issuer.url}/nowhere`, client, clock, log: silentLog });
    const joined = joinedKeys([other, source]);
    expect(await verifyJwt(issuer.token({ sub: 'ann' }, clock.nowMs()), joined)).toMatchObject({ sub: 'ann' });
    await expect(joinedKeys([other, other]).keys()).rejects.toMatchObject({ code: 'outside-failed' });
  });

  it('answers with the same list while the keys are the same: tokens are remembered by it', async () => {
    const joined = joinedKeys([source, source]);
    expect(await joined.keys()).toBe(await joined.keys());
  });
});

describe('discoverIssuer', () => {
  it('reads what the issuer says of itself, and wants the name that it was asked by', async () => {
    const said = { issuer: issuer.url, keysUrl: issuer.keysUrl, secretInBody: false };
    expect(await discoverIssuer(issuer.url, client)).toEqual(said);
    await expect(discoverIssuer(`${issuer.url}/`, client)).rejects.toThrow('issuer did not match');
  });
});
