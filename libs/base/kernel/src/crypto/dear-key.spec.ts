import { createPublicKey, generateKeyPairSync, randomBytes } from 'node:crypto';
import { isDearKey } from './dear-key.ts';

describe('isDearKey', () => {
  it.each([
    [1024, 2, false],
    [4096, 17, false],
    [8192, 17, false],
    [8192, 32, false],
    [3072, 3072, true],
    [2048, 2048, true],
    [16_384, 17, true],
  ])('judges RSA of %d bits with an exponent of %d bits', (bits, exponentBits, isDear) => {
    const modulus = randomBytes(bits / 8);
    modulus[0] = 0xff;
    const exponent = Buffer.from(((1n << BigInt(exponentBits)) - 1n).toString(16).padStart(bits / 4, '0'), 'hex');
    const key = { kty: 'RSA', n: modulus.toString('base64url'), e: exponent.toString('base64url') };
    expect(isDearKey(createPublicKey({ key, format: 'jwk' }))).toBe(isDear);
  });

  it('refuses curves that nobody uses, and that take twice as long', () => {
    expect(isDearKey(generateKeyPairSync('ec', { namedCurve: 'sect571r1' }).publicKey)).toBe(true);
  });

  it('takes the usual curves', () => {
    expect(isDearKey(generateKeyPairSync('ec', { namedCurve: 'P-521' }).publicKey)).toBe(false);
    expect(isDearKey(generateKeyPairSync('ed25519').publicKey)).toBe(false);
  });
});
