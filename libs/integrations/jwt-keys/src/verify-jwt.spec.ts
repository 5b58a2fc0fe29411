import { parseExactJson } from '@coffer/kernel';
import { checksAtOnce } from '@coffer/testing';
import { dearCertificate } from '@coffer/testing/certificates';
import { forgedToken, issuerKey, signedToken } from '@coffer/testing/issuer';
import type { IssuerKey } from '@coffer/testing/issuer';
import { SIGNING_ALGORITHMS } from './algorithms.ts';
import { InvalidJwt } from './invalid-jwt.ts';
import { fixedKeys } from './key-source.ts';
import { keysOfSet, publicKeyOf } from './verification-key.ts';
import { verifyJwt } from './verify-jwt.ts';

const claims = { sub: 'ann' };
const known = issuerKey('known');
const pemOf = ({ publicKey }: IssuerKey): string => String(publicKey.export({ type: 'spki', format: 'pem' }));
const source = (...keys: IssuerKey[]) => fixedKeys(keys.map((key) => publicKeyOf(pemOf(key))));
const UNKNOWN = 'error verifying token signature: no known key successfully validated the token signature';

describe('verifyJwt', () => {
  it.each(SIGNING_ALGORITHMS)('reads what is signed by %s', async (algorithm) => {
    const key = issuerKey('one', algorithm);
    expect(await verifyJwt(signedToken(claims, key), source(known, key))).toEqual(claims);
  });

  it('refuses what another key has signed, whatever it is called', async () => {
    const other = { ...issuerKey('other'), id: 'known' };
    await expect(verifyJwt(signedToken(claims, other), source(known))).rejects.toThrow(UNKNOWN);
  });

  it('refuses what anybody can make who knows the public key', async () => {
    await expect(verifyJwt(forgedToken(claims, known), source(known))).rejects.toThrow(UNKNOWN);
    const [, payload = ''] = signedToken(claims, known).split('.');
    for (const algorithm of ['none', 'None', 'HS256', '', null, undefined]) {
      const header = Buffer.from(JSON.stringify({ alg: algorithm })).toString('base64url');
      for (const signature of ['', 'AAAA'])
        await expect(verifyJwt(`${header}.${payload}.${signature}`, source(known))).rejects.toBeInstanceOf(InvalidJwt);
    }
  });

  it('refuses what was changed after it was signed', async () => {
    const [header, , signature] = signedToken(claims, known).split('.');
    const payload = Buffer.from('{"sub":"eve"}').toString('base64url');
    await expect(verifyJwt([header, payload, signature].join('.'), source(known))).rejects.toThrow(UNKNOWN);
  });

  it('refuses extensions that it does not know', async () => {
    const token = signedToken(claims, known, { crit: ['b64'], b64: false });
    await expect(verifyJwt(token, source(known))).rejects.toThrow('unknown extensions');
  });

  it('checks the signature of a token once, and all else each time', async () => {
    const [keys, token] = [source(known), signedToken(claims, known)];
    expect(await verifyJwt(token, keys)).toBe(await verifyJwt(token, keys));
    await expect(verifyJwt(token, keys, ['RS512'])).rejects.toThrow('signed with unexpected algorithm');
    await expect(verifyJwt(token, source(issuerKey('other')))).rejects.toThrow(UNKNOWN);
    await expect(verifyJwt(`${token}A`, keys)).rejects.toThrow(UNKNOWN);
  });

  it('takes the algorithms alone that the operator trusts', async () => {
    const token = signedToken(claims, known);
    expect(await verifyJwt(token, source(known), ['ES256', 'RS256'])).toEqual(claims);
    await expect(verifyJwt(token, source(known), ['RS512'])).rejects.toThrow('signed with unexpected algorithm');
  });

  it.each([
    ['', 'three parts'],
    ['words', 'three parts'],
    ['a.b.c.d.e', 'three parts'],
    ['!.!.!', 'header'],
    ['x'.repeat(1_000_000), 'more than 262144 characters'],
  ])('refuses %.10s', async (token, message) => {
    await expect(verifyJwt(token, source(known))).rejects.toThrow(message);
  });

  it('refuses a payload that is no object', async () => {
    const token = signedToken(['ann'] as unknown as typeof claims, known);
    await expect(verifyJwt(token, source(known))).rejects.toThrow('not a JSON object');
  });

  it('does not round the numbers of a token', async () => {
    const text = '{"id":12345678901234567891}';
    const token = signedToken(parseExactJson(text) as typeof claims, known);
    expect(JSON.stringify(await verifyJwt(token, source(known)))).toBe(text);
  });
});

describe('the threads on which the storage writes', () => {
  it('compute with no key that takes long', async () => {
    const { key } = publicKeyOf(dearCertificate());
    expect(await fixedKeys([{ key }]).keys()).toEqual([]);
    expect(keysOfSet({ keys: [key.export({ format: 'jwk' })] })).toEqual([]);
  });

  it('try one token of an issuer at a time, and none of who has hung up', async () => {
    const keys = fixedKeys(['first', 'second'].map((name) => ({ key: issuerKey(name).publicKey })));
    const tokens = ['ann', 'bob', 'eve'].map((sub) => signedToken({ sub }, known));
    expect(await checksAtOnce(() => Promise.allSettled(tokens.map((token) => verifyJwt(token, keys))))).toBe(1);
    const gone = { connection: { remoteAddress: '10.0.0.1', remotePort: 1 }, signal: AbortSignal.abort() };
    const late = (): Promise<unknown> => verifyJwt(signedToken({ sub: 'gone' }, known), keys, [], gone);
    expect(await checksAtOnce(() => expect(late()).rejects.toMatchObject({ status: 504 }))).toBe(0);
  });
});

describe('publicKeyOf', () => {
  it.each(['words', '', '-----BEGIN PUBLIC KEY-----\nAAAA\n-----END PUBLIC KEY-----\n'])('refuses %j', (pem) => {
    expect(() => publicKeyOf(pem)).toThrow('data does not contain any valid public keys');
  });

  it('refuses a private key, which would be shown with the configuration', () => {
    const pem = String(known.privateKey.export({ type: 'pkcs8', format: 'pem' }));
    expect(() => publicKeyOf(pem)).toThrow('data does not contain any valid public keys');
  });
});
