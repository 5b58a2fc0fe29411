import { createPrivateKey, generateKeyPairSync, randomBytes } from 'node:crypto';
import type { KeyObject } from 'node:crypto';
import { isDearSecret, pemHoldsDearSecret } from './dear-secret.ts';
import * as der from './der-writer.ts';

const pkcs8 = (key: KeyObject): Buffer => key.export({ type: 'pkcs8', format: 'der' });
const pemOf = (bytes: Buffer, label = 'PRIVATE KEY'): string =>
  `-----BEGIN ${label}-----\n${bytes.toString('base64').replace(/.{1,64}/g, '$&\n')}-----END ${label}-----\n`;

const elliptic = generateKeyPairSync('ec', { namedCurve: 'P-256' }).privateKey;

/** Of DSA, without its public half. */
function dsaSecret(bytes: number): Buffer {
  const number = (): Buffer => der.integer(Buffer.concat([Buffer.of(0x7f), randomBytes(bytes - 2), Buffer.of(1)]));
  const parameters = der.sequence(number(), number(), number());
  return der.sequence(
    der.integer(0),
    der.sequence(der.objectId('1.2.840.10040.4.1'), parameters),
    der.octets(number()),
  );
}

/** The same key, whose own part comes in two pieces. */
function inPieces(key: Buffer): Buffer {
  const head = der.sequence(der.objectId('1.2.840.10045.2.1'), der.objectId('1.2.840.10045.3.1.7'));
  const own = key.subarray(key.indexOf(head) + head.length + 2);
  const pieces = der.octets(der.octets(own.subarray(0, 9)), der.octets(own.subarray(9)));
  pieces[0] = 0x24;
  return der.sequence(der.integer(0), head, pieces);
}

describe('private keys of others', () => {
  it('may be of all kinds that are used', () => {
    const keys = [
      elliptic,
      generateKeyPairSync('rsa', { modulusLength: 1024 }).privateKey,
      generateKeyPairSync('rsa-pss', { modulusLength: 1024 }).privateKey,
      ...[generateKeyPairSync('ed25519'), generateKeyPairSync('ed448'), generateKeyPairSync('x25519')].map(
        ({ privateKey }) => privateKey,
      ),
      generateKeyPairSync('ml-dsa-65').privateKey,
      generateKeyPairSync('ml-kem-768').privateKey,
      generateKeyPairSync('slh-dsa-sha2-128f').privateKey,
    ];
    for (const key of keys) {
      expect(isDearSecret(pkcs8(key))).toBe(false);
      expect(pemHoldsDearSecret(`words\n${String(key.export({ type: 'pkcs8', format: 'pem' }))}\n`)).toBe(false);
    }
    expect(pemHoldsDearSecret(String(elliptic.export({ type: 'sec1', format: 'pem' })))).toBe(false);
    for (const text of [
      '',
      'words',
      '-----BEGIN PRIVATE KEY-----',
      pemOf(Buffer.from('openssh-key-v1'), 'OPENSSH PRIVATE KEY'),
    ])
      expect(pemHoldsDearSecret(text)).toBe(false);
  });

  it('are found where OpenSSL computes with numbers of theirs', () => {
    const key = dsaSecret(64);
    expect(createPrivateKey(pemOf(key)).asymmetricKeyType).toBe('dsa');
    expect(isDearSecret(key)).toBe(true);
    const good = String(elliptic.export({ type: 'pkcs8', format: 'pem' }));
    for (const label of ['PRIVATE KEY', 'RSA PRIVATE KEY', 'ENCRYPTED PRIVATE KEY'])
      expect(pemHoldsDearSecret(good + pemOf(key, label))).toBe(true);
  });

  it('are found where OpenSSL reads something else than is to be seen', () => {
    const pieces = inPieces(pkcs8(elliptic));
    expect(createPrivateKey(pemOf(pieces)).equals(elliptic)).toBe(true);
    expect(isDearSecret(pieces)).toBe(true);
    const [begin = '', ...content] = pemOf(dsaSecret(64)).split('\n');
    for (const before of [
      ['AAAA', ''],
      ['AAAA', ' \t'],
      ['Proc-Type: 4', ''],
    ]) {
      expect(pemHoldsDearSecret([begin, ...before, ...content].join('\n'))).toBe(true);
    }
    expect(pemHoldsDearSecret([begin, 'AAAA\0AAAA', ...content].join('\n'))).toBe(true);
  });
});
