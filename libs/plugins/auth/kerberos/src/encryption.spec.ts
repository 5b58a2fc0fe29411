import { pbkdf2Sync } from 'node:crypto';
import { decryptStealing, encryptStealing } from './ciphertext-stealing.ts';
import { constantOf, deriveByCipher, deriveByHash, nFold } from './derive-key.ts';
import { decrypt, encrypt } from './encryption.ts';

const hex = (text: string): Buffer => Buffer.from(text, 'hex');

describe('ciphertext stealing', () => {
  const key = Buffer.from('chicken teriyaki');
  const text = Buffer.from("I would like the General Gau's Chicken, please, and wonton soup.");

  // RFC 3962, appendix B.
  it.each([
    [17, 'c6353568f2bf8cb4d8a580362da7ff7f97'],
    [31, 'fc00783e0efdb2c1d445d4c8eff7ed2297687268d6ecccc0c07b25e25ecfe5'],
    [32, '39312523a78662d5be7fcbcc98ebf5a897687268d6ecccc0c07b25e25ecfe584'],
    [47, '97687268d6ecccc0c07b25e25ecfe584b3fffd940c16a18c1b5549d2f838029e39312523a78662d5be7fcbcc98ebf5'],
    [48, '97687268d6ecccc0c07b25e25ecfe5849dad8bbb96c4cdc03bc103e1a194bbd839312523a78662d5be7fcbcc98ebf5a8'],
    [
      64,
      '97687268d6ecccc0c07b25e25ecfe58439312523a78662d5be7fcbcc98ebf5a84807efe836ee89a526730dbc2f7bc8409dad8bbb96c4cdc03bc103e1a194bbd8',
    ],
  ])('is that of the RFC for %i bytes', (length, cipher) => {
    const plain = text.subarray(0, length);
    expect(encryptStealing(key, plain).toString('hex')).toBe(cipher);
    expect(decryptStealing(key, hex(cipher))).toEqual(plain);
  });
});

// RFC 3961, appendix A.1.
it.each([
  [64, '012345', 'be072631276b1955'],
  [56, 'password', '78a07b6caf85fa'],
  [64, 'Rough Consensus, and Running Code', 'bb6ed30870b7f0e0'],
  [168, 'password', '59e4a8ca7c0385c3c37b3f6d2000247cb6e6bd5b3e'],
  [192, 'MASSACHVSETTS INSTITVTE OF TECHNOLOGY', 'db3b0d8f0b061e603282b308a50841229ad798fab9540c1b'],
  [168, 'Q', '518a54a215a8452a518a54a215a8452a518a54a215'],
  [168, 'ba', 'fb25d531ae8974499f52fd92ea9857c4ba24cf297e'],
  [64, 'kerberos', '6b65726265726f73'],
  [128, 'kerberos', '6b65726265726f737b9b5b2b93132b93'],
  [168, 'kerberos', '8372c236344e5f1550cd0747e15d62ca7a5a3bcea4'],
  [256, 'kerberos', '6b65726265726f737b9b5b2b93132b935c9bdcdad95c9899c4cae4dee6d6cae4'],
])('the %i-fold of "%s" is that of RFC 3961', (bits, input, folded) => {
  expect(nFold(Buffer.from(input), bits / 8).toString('hex')).toBe(folded);
});

// RFC 3962, appendix B. Keys come from keytabs, never from passwords, but string-to-key ends in our key derivation.
const ATHENA = 'ATHENA.MIT.EDUraeburn';
it.each([
  [
    1,
    'password',
    ATHENA,
    '42263c6e89f4fc28b8df68ee09799f15',
    'fe697b52bc0d3ce14432ba036a92e65bbb52280990a2fa27883998d72af30161',
  ],
  [
    2,
    'password',
    ATHENA,
    'c651bf29e2300ac27fa469d693bdda13',
    'a2e16d16b36069c135d5e9d2e25f896102685618b95914b467c67622225824ff',
  ],
  [
    1200,
    'password',
    ATHENA,
    '4c01cd46d632d01e6dbe230a01ed642a',
    '55a6ac740ad17b4846941051e1e8b0a7548d93b0ab30a8bc3ff16280382b8c2a',
  ],
  [
    5,
    'password',
    hex('1234567878563412'),
    'e9b23d52273747dd5c35cb55be619d8e',
    '97a4e786be20d81a382d5ebc96d5909cabcdadc87ca48f574504159f16c36e31',
  ],
  [
    1200,
    'X'.repeat(64),
    'pass phrase equals block size',
    '59d1bb789a828b1aa54ef9c2883f69ed',
    '89adee3608db8bc71f1bfbfe459486b05618b70cbae22092534e56c553ba4b34',
  ],
  [
    1200,
    'X'.repeat(65),
    'pass phrase exceeds block size',
    'cb8005dc5f90179a7f02104c0018751d',
    'd78c5c9cb872a8c9dad4697f0bb5b2d21496c82beb2caeda2112fceea057401b',
  ],
  [
    50,
    '\u{1d11e}',
    'EXAMPLE.COMpianist',
    'f149c1f2e154a73452d43e7fe62a56e5',
    '4b6d9839f84406df1f09cc166db4b83c571848b784a3d6bdc346589a3e393f9e',
  ],
])('key derivation gives the keys of RFC 3962 (%#)', (iterations, password, salt, aes128, aes256) => {
  const keyOf = (bytes: number): string =>
    deriveByCipher(pbkdf2Sync(password, salt, iterations, bytes, 'sha1'), Buffer.from('kerberos')).toString('hex');
  expect([keyOf(16), keyOf(32)]).toEqual([aes128, aes256]);
});

// Those of MIT Kerberos, for the base keys of RFC 3962, appendix B.
it.each([
  ['42263c6e89f4fc28b8df68ee09799f15', 'encryption', '5b14fc4e250e14ddf9dccf1af6674f53'],
  ['42263c6e89f4fc28b8df68ee09799f15', 'integrity', '4ed31063621684f09ae8d89991af3e8f'],
  [
    'fe697b52bc0d3ce14432ba036a92e65bbb52280990a2fa27883998d72af30161',
    'encryption',
    'c7cfd9cd75fe793a586a542d87e0d1396f1134a104bb1a9190b8c90ada3ddf37',
  ],
] as const)('the key %s gives one for %s', (base, purpose, key) => {
  expect(deriveByCipher(hex(base), constantOf(2, purpose)).toString('hex')).toBe(key);
});

describe('an encrypted part', () => {
  const text = hex('000102030405060708090a0b0c0d0e0f1011121314');
  const keys = {
    19: hex('3705d96080c17728a0e800eab6e0d23c'),
    20: hex('6d404d37faf79f9df0d33568d320669800eb4836472ea8a026d16b7182460c52'),
  };

  // RFC 8009, appendix A: Ke and Ki for key usage 2.
  it.each([
    [19, 'sha256', 'encryption', '9b197dd1e8c5609d6e67c3e37c62c72e'],
    [19, 'sha256', 'integrity', '9fda0e56ab2d85e1569a688696c26a6c'],
    [20, 'sha384', 'encryption', '56ab22bee63d82d7bc5227f6773f8ea7a5eb1c825160c38312980c442e5c7e49'],
    [20, 'sha384', 'integrity', '69b16514e3cd8e56b82010d5c73012b622c4d00ffc23ed1f'],
  ] as const)('of type %i, with %s, has the %s key of RFC 8009', (type, hash, purpose, key) => {
    expect(deriveByHash(hash, keys[type], { usage: 2, purpose, bytes: key.length / 2 }).toString('hex')).toBe(key);
  });

  // RFC 8009, appendix A, with its confounders.
  it.each([
    [19, 0, '7e5895eaf2672435bad817f545a37148', 'ef85fb890bb8472f4dab20394dca781dad877eda39d50c870c0d5a0a8e48c718'],
    [
      19,
      6,
      '7bca285e2fd4130fb55b1a5c83bc5b24',
      '84d7f30754ed987bab0bf3506beb09cfb55402cef7e6877ce99e247e52d16ed4421dfdf8976c',
    ],
    [
      19,
      16,
      '56ab21713ff62c0a1457200f6fa9948f',
      '3517d640f50ddc8ad3628722b3569d2ae07493fa8263254080ea65c1008e8fc295fb4852e7d83e1e7c48c37eebe6b0d3',
    ],
    [
      19,
      21,
      'a7a4e29a4728ce10664fb64e49ad3fac',
      '720f73b18d9859cd6ccb4346115cd336c70f58edc0c4437c5573544c31c813bce1e6d072c186b39a413c2f92ca9b8334a287ffcbfc',
    ],
    [
      20,
      0,
      'f764e9fa15c276478b2c7d0c4e5f58e4',
      '41f53fa5bfe7026d91faf9be959195a058707273a96a40f0a01960621ac612748b9bbfbe7eb4ce3c',
    ],
    [
      20,
      6,
      'b80d3251c1f6471494256ffe712d0b9a',
      '4ed7b37c2bcac8f74f23c1cf07e62bc7b75fb3f637b9f559c7f664f69eab7b6092237526ea0d1f61cb20d69d10f2',
    ],
    [
      20,
      16,
      '53bf8a0d105265d4e276428624ce5e63',
      'bc47ffec7998eb91e8115cf8d19dac4bbbe2e163e87dd37f49beca92027764f68cf51f14d798c2273f35df574d1f932e40c4ff255b36a266',
    ],
    [
      20,
      21,
      '763e65367e864f02f55153c7e3b58af1',
      '40013e2df58e8751957d2878bcd2d6fe101ccfd556cb1eae79db3c3ee86429f2b2a602ac86fef6ecb647d6295fae077a1feb517508d2c16b4192e01f62',
    ],
  ] as const)('of type %i is that of RFC 8009 for %i bytes', (type, length, confounder, sealed) => {
    const key = { type, value: keys[type] };
    const plain = text.subarray(0, length);
    expect(encrypt(key, 2, plain, hex(confounder)).toString('hex')).toBe(sealed);
    expect(decrypt(key, 2, hex(sealed))).toEqual(plain);
  });

  // Made by MIT Kerberos, for the types of RFC 3962, which has no such examples.
  it.each([
    [
      17,
      'dceeb70b3de76562e689226c76429148',
      'c96081032d5d8eeb7e32b4089f789d0faa481dea74c0f97cbf3146ddfcf8e800156ecb532fc203e30ff600b63b350939fece510f02d7ff1e7bac',
    ],
    [
      18,
      'f1c795e9248a09338d82c3f8d5b567040b0110736845041347235b1404231398',
      'd1137a4d634cfece924dbc3bf6790648bd5cff7de0e7b99460211d0daef3d79a295c688858f3b34b9cbd6eebae81daf6b734d4d498b6714f1c1d',
    ],
  ])('of type %i opens as with MIT Kerberos', (type, key, sealed) => {
    const plain = decrypt({ type, value: hex(key) }, 4, hex(sealed));
    expect(plain.toString()).toBe('30 bytes bytes bytes bytes byt');
  });

  it.each([17, 18, 19, 20])('of type %i opens with its key, its usage and all its bytes only', (type) => {
    const value = Buffer.alloc(type % 2 === 0 ? 32 : 16, type);
    const sealed = encrypt({ type, value }, 2, text);
    expect(decrypt({ type, value }, 2, sealed)).toEqual(text);
    const refused = 'integrity check failed';
    expect(() => decrypt({ type, value }, 11, sealed)).toThrow(refused);
    expect(() => decrypt({ type, value: Buffer.from(value).fill(0, 0, 1) }, 2, sealed)).toThrow(refused);
    for (const at of [0, 20, 36, sealed.length - 1]) {
      const changed = Buffer.from(sealed);
      changed[at] = (changed[at] ?? 0) ^ 1;
      expect(() => decrypt({ type, value }, 2, changed)).toThrow(refused);
    }
    for (const length of [0, 1, 16, 27])
      expect(() => decrypt({ type, value }, 2, sealed.subarray(0, length))).toThrow('too short');
  });

  it.each([1, 3, 16, 23, 24, 99])('of type %i is refused: DES, RC4, and what nobody knows', (type) => {
    expect(() => decrypt({ type, value: Buffer.alloc(16) }, 2, Buffer.alloc(64))).toThrow('expected AES');
  });

  it('wants a key as long as its type has them', () => {
    expect(() => decrypt({ type: 18, value: Buffer.alloc(16) }, 2, Buffer.alloc(64))).toThrow('wrong length');
  });
});
