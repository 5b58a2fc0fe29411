import { ECDH, createPrivateKey, createPublicKey, generateKeyPairSync } from 'node:crypto';
import type { KeyObject, webcrypto } from 'node:crypto';
import { isSoundKey } from './sound-key.ts';

const rsa = generateKeyPairSync('rsa', { modulusLength: 1024 });
const onCurve = (namedCurve: string) => generateKeyPairSync('ec', { namedCurve });
const changed = (key: KeyObject, members: webcrypto.JsonWebKey): KeyObject =>
  createPublicKey({
    key: { ...key.export({ format: 'jwk' }), ...members },
    format: 'jwk',
  });

describe('isSoundKey', () => {
  it('takes both halves of keys that were made as such', () => {
    const pairs = [rsa, ...['P-224', 'P-256', 'P-521'].map(onCurve), generateKeyPairSync('ed25519')];
    expect(pairs.flatMap((pair) => Object.values(pair)).map(isSoundKey)).not.toContain(false);
  });

  it.each(['n', 'e', 'd', 'p', 'q', 'dp', 'dq', 'qi'] as const)('refuses a secret RSA key with another %s', (name) => {
    const bytes = Buffer.from(String(rsa.privateKey.export({ format: 'jwk' })[name]), 'base64url');
    // As DER, since Node itself rejects some of these as a JWK.
    const key = rsa.privateKey.export({ format: 'der', type: 'pkcs1' });
    const at = key.indexOf(bytes) + 1;
    key.writeUInt8(key.readUInt8(at) ^ 1, at);
    expect(isSoundKey(createPrivateKey({ key, format: 'der', type: 'pkcs1' }))).toBe(false);
  });

  it.each(['AA', 'AQ', 'BA'])('refuses the public exponent %s', (e) => {
    expect(isSoundKey(changed(rsa.publicKey, { e }))).toBe(false);
  });

  it.each([
    ['P-224', '3016301006072a8648ce3d020106052b8104002103020000'],
    ['P-256', '3019301306072a8648ce3d020106082a8648ce3d03010703020000'],
    ['P-384', '3016301006072a8648ce3d020106052b8104002203020000'],
    ['P-521', '3016301006072a8648ce3d020106052b8104002303020000'],
  ])('refuses the point at infinity of %s, and leaves no error for the next key', (_, hex) => {
    const next = rsa.privateKey.export({ format: 'der', type: 'pkcs8' });
    expect(isSoundKey(createPublicKey({ key: Buffer.from(hex, 'hex'), format: 'der', type: 'spki' }))).toBe(false);
    expect(createPrivateKey({ key: next, format: 'der', type: 'pkcs8' }).type).toBe('private');
  });

  it('takes a point that is written short', () => {
    const whole = onCurve('P-256').privateKey.export({ format: 'der', type: 'sec1' });
    const point = ECDH.convertKey(whole.subarray(-65), 'prime256v1', undefined, undefined, 'compressed') as Buffer;
    const key = Buffer.concat([Buffer.of(0x30, 87), whole.subarray(2, 51), Buffer.of(0xa1, 36, 3, 34, 0), point]);
    expect(isSoundKey(createPrivateKey({ key, format: 'der', type: 'sec1' }))).toBe(true);
  });

  it('refuses a point that belongs to another secret', () => {
    const [own, other] = [1, 2].map(() => onCurve('P-256').privateKey.export({ format: 'der', type: 'sec1' }));
    const key = Buffer.concat([own?.subarray(0, -64) ?? Buffer.of(), other?.subarray(-64) ?? Buffer.of()]);
    expect(isSoundKey(createPrivateKey({ key, format: 'der', type: 'sec1' }))).toBe(false);
  });
});
