import { decodeBase32, encodeBase32 } from './base32.ts';
import { passcodeAt, stepAt, stepOf } from './passcode.ts';
import type { Algorithm, PasscodeSettings } from './passcode.ts';

/** The keys of RFC 6238, appendix B, are as long as the hash. */
const keyOf = (length: number): Uint8Array => Buffer.from('1234567890'.repeat(7).slice(0, length));
const KEYS: Readonly<Record<Algorithm, Uint8Array>> = { SHA1: keyOf(20), SHA256: keyOf(32), SHA512: keyOf(64) };

const SETTINGS: PasscodeSettings = { periodSeconds: 30, digits: 6, algorithm: 'SHA1' };

describe('one-time passwords', () => {
  it.each<[number, string, string, string]>([
    [59, '94287082', '46119246', '90693936'],
    [1_111_111_109, '07081804', '68084774', '25091201'],
    [1_111_111_111, '14050471', '67062674', '99943326'],
    [1_234_567_890, '89005924', '91819424', '93441116'],
    [2_000_000_000, '69279037', '90698825', '38618901'],
    [20_000_000_000, '65353130', '77737706', '47863826'],
  ])('are those of RFC 6238 at %i s', (seconds, sha1, sha256, sha512) => {
    const at = (algorithm: Algorithm): string => {
      const settings = { periodSeconds: 30, digits: 8, algorithm };
      return passcodeAt(stepAt(seconds * 1000, settings), KEYS[algorithm], settings);
    };
    expect([at('SHA1'), at('SHA256'), at('SHA512')]).toEqual([sha1, sha256, sha512]);
  });

  const NOW = 1_700_000_000_000;
  const now = stepAt(NOW, SETTINGS);
  const code = (step: number): string => passcodeAt(step, KEYS.SHA1, SETTINGS);
  const found = (sent: string, skew = 1): number | undefined => stepOf(sent, KEYS.SHA1, SETTINGS, NOW, skew);

  it('are known by their step, as far as clocks may differ', () => {
    expect([-2, -1, 0, 1, 2].map((by) => found(code(now + by)))).toEqual([undefined, now - 1, now, now + 1, undefined]);
    expect([-1, 0, 1].map((by) => found(code(now + by), 0))).toEqual([undefined, now, undefined]);
  });

  it('have one spelling', () => {
    const right = code(now);
    const wide = right.replace(/\d/g, (digit) => String.fromCharCode(0xff10 + Number(digit)));
    for (const sent of [` ${right}`, `${right} `, `${right}\n`, `0${right}`, `+${right}`, right.slice(1), wide, ''])
      expect(found(sent)).toBeUndefined();
  });
});

describe('base32', () => {
  it('ignores the unused bits of the last digit', () => {
    expect(decodeBase32('MZ')).toEqual(Uint8Array.of(0x66));
  });

  it.each([
    ['', ''],
    ['f', 'MY'],
    ['fo', 'MZXQ'],
    ['foo', 'MZXW6'],
    ['foob', 'MZXW6YQ'],
    ['fooba', 'MZXW6YTB'],
    ['foobar', 'MZXW6YTBOI'],
  ])('writes %j as RFC 4648 does, and reads it', (plain, encoded) => {
    expect(encodeBase32(Buffer.from(plain))).toBe(encoded);
    const padded = encoded.padEnd(Math.ceil(encoded.length / 8) * 8, '=');
    for (const text of [encoded, padded, encoded.toLowerCase()])
      expect(Buffer.from(decodeBase32(text) ?? 'none').toString()).toBe(plain);
  });

  it.each(['MZXW6YT!', 'M1', 'MY MY', 'A', 'MY=Y', 'ſſ'])('refuses %j', (text) => {
    expect(decodeBase32(text)).toBeUndefined();
  });
});
