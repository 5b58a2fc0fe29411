import { X509Certificate, generateKeyPairSync } from 'node:crypto';
import type { KeyObject } from 'node:crypto';
import { der } from '@coffer/kernel';
import { certify, chainOfKeys, constrainedChain, dearChain, keyWithOwnCurve } from '@coffer/testing/certificates';
import { whatIsDear } from './dear-certificates.ts';

const listOf = ({ cert }: { readonly cert: string }): Buffer[] =>
  cert
    .split(/(?<=-----END CERTIFICATE-----\n)/)
    .map((pem) => Buffer.from(pem.replace(/-----.*-----|\n/g, ''), 'base64'));

const publicOf = ({ publicKey }: { readonly publicKey: KeyObject }): Buffer =>
  publicKey.export({ type: 'spki', format: 'der' });
const onCurve = (namedCurve: string): Buffer => publicOf(generateKeyPairSync('ec', { namedCurve }));

/** With a modulus and an exponent of so many bits. */
function rsaKey(modulusBits: number, exponentBits: number): Buffer {
  const numberOf = (bits: number): Buffer => {
    const bytes = Buffer.alloc(Math.ceil(bits / 8), 0xff);
    bytes[0] = 0xff >> (bytes.length * 8 - bits);
    return bytes;
  };
  return der.sequence(
    der.sequence(der.objectId('1.2.840.113549.1.1.1'), der.nothing()),
    der.bits(der.sequence(der.integer(numberOf(modulusBits)), der.integer(numberOf(exponentBits)))),
  );
}

const named = (count: number): Parameters<typeof certify>[1] => ({
  names: Array.from({ length: count }, (_, number) => ({ type: 'dns', value: `${String(number)}.example` })),
});

describe('certificates of strangers', () => {
  it('may have all kinds of keys that are in use', () => {
    const keys = [
      publicOf(generateKeyPairSync('rsa', { modulusLength: 2048 })),
      rsaKey(8192, 64),
      ...['P-256', 'P-384', 'P-521'].map(onCurve),
      publicOf(generateKeyPairSync('ed25519')),
      publicOf(generateKeyPairSync('ed448')),
    ];
    expect(whatIsDear(listOf(chainOfKeys(keys)))).toBeUndefined();
    const quantumSafe = Array.from({ length: 3 }, () => publicOf(generateKeyPairSync('ml-dsa-87')));
    expect(whatIsDear(listOf(chainOfKeys(quantumSafe)))).toBeUndefined();
  });

  it('may have many names, and none at all', async () => {
    const authority = await certify('CN=root', { authority: true });
    const { certPem } = await certify('CN=a', { issuer: authority, ...named(400) });
    expect(whatIsDear(listOf({ cert: certPem + authority.certPem }))).toBeUndefined();
    expect(whatIsDear([])).toBeUndefined();
  });

  it.each([
    ['a key that brings its own curve', () => [keyWithOwnCurve(false)], 'a key on a curve other than'],
    ['a curve that takes long', () => [onCurve('sect571r1')], 'a key on a curve other than'],
    ['a long RSA key', () => [rsaKey(8193, 17)], 'an RSA key with more than 8192 bits'],
    ['a long exponent', () => [rsaKey(3072, 65)], 'an RSA key whose exponent has more than 64 bits'],
    ['a key for an exchange', () => [publicOf(generateKeyPairSync('x448'))], 'a key of an unknown type'],
    ['too many', () => Array<Buffer>(8).fill(onCurve('P-256')), 'more than 8 certificates'],
  ])('are refused for %s', (_, keys, reason) => {
    expect(whatIsDear(listOf(chainOfKeys(keys())))).toContain(reason);
  });

  it('are refused for names that take long to compare', async () => {
    expect(whatIsDear(listOf(constrainedChain(1, 1)))).toBe('an internationalized email address');
    expect(whatIsDear(listOf({ cert: (await certify('CN=a', named(501))).certPem }))).toBe('more than 500 names');
    const subtree = der.sequence(der.implicit(2, Buffer.from('a')));
    const constrained = await certify('CN=a', {
      extensions: [['2.5.29.30', der.sequence(der.explicit(1, Buffer.concat(Array<Buffer>(101).fill(subtree))))]],
    });
    expect(whatIsDear([Buffer.from(constrained.der)])).toBe('more than 100 name constraints');
    const long = await certify(Array<string>(33).fill('OU=a').join(','));
    expect(whatIsDear([Buffer.from(long.der)])).toBe('a name with more than 32 parts');
    const places = der.sequence(...Array<Buffer>(9).fill(der.sequence()));
    const listed = await certify('CN=a', { extensions: [['2.5.29.31', places]] });
    expect(whatIsDear([Buffer.from(listed.der)])).toBe('more than 8 CRL distribution points');
    const extended = await certify('CN=a', { extensions: [['2.5.29.32', Buffer.alloc(2049)]] });
    expect(whatIsDear([Buffer.from(extended.der)])).toBe('an extension with more than 2048 bytes');
  });

  it('are refused where names come in pieces, which only OpenSSL puts together', () => {
    const hidden = listOf(constrainedChain(2, 1, true));
    expect(new X509Certificate(hidden[0] ?? '').subjectAltName).toMatch(/a@b.*a@b/);
    expect(whatIsDear(hidden)).toBe('a malformed certificate');
  });

  it('are refused for their size, before anything is read of them', () => {
    expect(whatIsDear([Buffer.alloc(32 * 1024 + 1)])).toBe('more than 32768 bytes of certificates');
  });

  it('are refused where they are cut short or changed, and never take more than that', () => {
    const [whole = Buffer.alloc(0)] = listOf(dearChain(1));
    expect(new X509Certificate(whole).subject).toBe('CN=dear 0');
    for (let length = 0; length < whole.length; length++)
      expect(whatIsDear([whole.subarray(0, length)])).toBe('a malformed certificate');
    for (let at = 0; at < whole.length; at++) {
      const changed = Buffer.from(whole);
      changed[at] = 0x80;
      expect(() => whatIsDear([changed])).not.toThrow();
    }
  });
});
