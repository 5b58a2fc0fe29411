import { createPrivateKey, createPublicKey, generateKeyPairSync } from 'node:crypto';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { normalizePem } from '../crypto/normalize-pem.ts';
import { decodeText, decodeUtf8, decodeUtf8Lossy } from './decode-text.ts';
import { decodeValue, readPemFile } from './saved-text.ts';

const TEXT = 'päss 🔑\r\nword\n';
const utf16 = (text: string): Buffer => Buffer.from(text, 'utf16le');

describe('a saved file', () => {
  it.each([
    ['UTF-8', Buffer.from(TEXT)],
    ['UTF-8 with a byte order mark', Buffer.from(`\uFEFF${TEXT}`)],
    ['UTF-16LE', utf16(`\uFEFF${TEXT}`)],
    ['UTF-16BE', utf16(`\uFEFF${TEXT}`).swap16()],
  ])('is read from %s, with its line ends', (_name, bytes) => {
    const before = Buffer.from(bytes);
    expect(decodeText(bytes)).toBe(TEXT);
    expect(bytes).toEqual(before);
  });

  it.each([
    [Buffer.from('one\np\xe4ss\n', 'latin1'), /^it is not valid UTF-8 at line 2: .*base64/],
    [Buffer.concat([Buffer.from('\uFFFD\r\n\n'), Buffer.from('caf\xe9\n\n', 'latin1')]), /UTF-8 at line 3:/],
    [Buffer.from('\uFEFF\u010a\n\uD800a\n\n', 'utf16le'), /UTF-16LE at line 2:/],
    [Buffer.from('3082fffe01', 'hex'), /^it is not valid UTF-8/],
    [Buffer.from('fffe610062', 'hex'), /not valid UTF-16/],
    [Buffer.from('fffe00d8', 'hex'), /not valid UTF-16/],
    [Buffer.from('fffe000061000000', 'hex'), /UTF-32/],
  ])('is rejected where it is not text: %#', (bytes, message) => {
    expect(() => decodeText(bytes)).toThrow(message);
    expect(() => decodeValue(bytes)).toThrow(message);
  });

  it('is rejected in UTF-16 without a byte order mark', () => {
    expect(() => decodeText(utf16('a = 1'))).toThrow('UTF-16 without a byte order mark');
    expect(() => decodeText(utf16('a = 1').swap16())).toThrow('UTF-16 without a byte order mark');
  });

  it.each(['', TEXT, `\uFEFF${TEXT}`, 'a\0b\0'])('keeps the bytes of the value %j', (value) => {
    expect(decodeValue(Buffer.from(value))).toBe(value);
  });

  it('gives the text of a value in UTF-16', () => {
    expect(decodeValue(utf16(`\uFEFF${TEXT}`))).toBe(TEXT);
  });
});

describe('UTF-8 that a program wrote', () => {
  it('is rejected or repaired if it is truncated, and the next text is not affected', () => {
    const truncated = Buffer.from('aé').subarray(0, -1);
    expect(() => decodeUtf8(truncated)).toThrow();
    expect(decodeUtf8Lossy(truncated)).toBe('a\uFFFD');
    for (const decode of [decodeUtf8, decodeUtf8Lossy]) expect(decode(Buffer.from('\uFEFFé'))).toBe('é');
  });
});

describe('PEM', () => {
  const { publicKey, privateKey } = generateKeyPairSync('ec', { namedCurve: 'P-256' });
  const pem = String(publicKey.export({ type: 'spki', format: 'pem' }));

  it.each(['\n\n', '\r\n\r\n', '\r\r\n', '\r', ' \n    '])('is read with %j between its lines', (end) => {
    expect(createPublicKey(normalizePem(`\uFEFF${pem.replaceAll('\n', end)}`)).equals(publicKey)).toBe(true);
  });

  it('keeps the blank line after the headers of an encrypted key', () => {
    const encrypted = String(
      privateKey.export({ type: 'sec1', format: 'pem', cipher: 'aes-128-cbc', passphrase: 'p' }),
    );
    const key = normalizePem(encrypted.replaceAll('\n', '\n\n'));
    expect(createPrivateKey({ key, passphrase: 'p' }).equals(privateKey)).toBe(true);
  });

  it('is read from UTF-16, and rejected after text in Latin-1', () => {
    const directory = mkdtempSync(join(tmpdir(), 'coffer-pem-'));
    const path = join(directory, 'key.pem');
    try {
      writeFileSync(path, utf16(`\uFEFF${pem}`));
      expect(createPublicKey(readPemFile(path)).equals(publicKey)).toBe(true);
      writeFileSync(path, `friendlyName: caf\xe9\n${pem}`, 'latin1');
      expect(() => readPemFile(path)).toThrow(`${path}: it is not valid UTF-8`);
    } finally {
      rmSync(directory, { recursive: true });
    }
  });
});
