import { checkClaims } from './check-claims.ts';
import type { ExpectedClaims } from './check-claims.ts';

const NOW = 1_700_000_000;
const check =
  (claims: Readonly<Record<string, unknown>>, expected: ExpectedClaims = {}) =>
  () =>
    checkClaims({ exp: NOW + 60, ...claims }, expected, NOW * 1000);

describe('checkClaims', () => {
  it('wants the issuer, the subject and one of the audiences', () => {
    const expected = { issuer: 'i', subject: 's', audiences: ['a', 'b'] };
    expect(check({ iss: 'i', sub: 's', aud: 'b' }, expected)).not.toThrow();
    expect(check({ iss: 'i', sub: 's', aud: ['x', 'a'] }, expected)).not.toThrow();
    expect(check({ iss: 'I', sub: 's', aud: 'b' }, expected)).toThrow('invalid issuer (iss) claim');
    expect(check({ iss: ['i'], sub: 's', aud: 'b' }, expected)).toThrow('invalid issuer (iss) claim');
    expect(check({ iss: 'i', aud: 'b' }, expected)).toThrow('invalid subject (sub) claim');
    for (const aud of [undefined, null, 'ab', ['x'], { a: 1 }, [['a']]])
      expect(check({ iss: 'i', sub: 's', aud }, expected)).toThrow('invalid audience (aud) claim');
  });

  it.each([
    ['is over', { exp: NOW - 61 }, 'token is expired'],
    ['is of the future', { nbf: NOW + 61 }, 'token not yet valid'],
    ['will be issued', { nbf: NOW, iat: NOW + 61 }, 'issued in the future'],
    ['has no end and is old', { exp: undefined, iat: NOW - 211 }, 'token is expired'],
    ['says no time at all', { exp: undefined }, 'no issued at (iat), not before (nbf), or expiration time'],
    ['has an end that is no number', { exp: 'never', iat: NOW }, 'exp is not a number'],
  ])('refuses a token that %s', (_what, claims, message) => {
    expect(check(claims)).toThrow(message);
  });

  it('takes what is within the leeways', () => {
    expect(check({ exp: NOW - 59 })).not.toThrow();
    expect(check({ exp: undefined, iat: NOW - 209 })).not.toThrow();
    expect(check({ exp: NOW - 1 }, { clockSkewLeewaySeconds: -1 })).toThrow('token is expired');
    expect(check({ exp: NOW - 500 }, { clockSkewLeewaySeconds: 600 })).not.toThrow();
    expect(check({ exp: undefined, iat: NOW - 61 }, { expirationLeewaySeconds: -1 })).toThrow('token is expired');
  });
});
