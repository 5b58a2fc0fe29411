import { createPrivateKey, createPublicKey, generateKeyPairSync } from 'node:crypto';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { normalizePem } from '../crypto/normalize-pem.ts';
import { decodeText, decodeValue, readPemFile, withoutTrailingCommas } from './saved-text.ts';

const TEXT = 'päss 🔑\r\nword\n';
const utf16 = (text: string): Buffer => Buffer.from(text, 'utf16le');

describe('a saved file', () => {
  it.each([
    ['UTF-8', Buffer.from(TEXT)],
    ['UTF-8 with a byte order mark', Buffer.from(`\uFEFF${TEXT}`)],
    ['UTF-16LE', utf16(`\uFEFF${TEXT}`)],
    ['UTF-16BE', utf16(`\uFEFF${TEXT}`).swap16()],
    ['UTF-16LE without a mark', utf16(TEXT)],
    ['UTF-16BE without a mark', utf16(TEXT).swap16()],
  ])('is read from %s, with its line ends', (_name, bytes) => {
    const before = Buffer.from(bytes);
    expect(decodeText(bytes)).toBe(TEXT);
    expect(bytes).toEqual(before);
  });

  it.each([
    [Buffer.from('one\np\xe4ss\n', 'latin1'), /^line 2 is not valid UTF-8.*base64/],
    [Buffer.from('3082fffe01', 'hex'), /^line 1 is not valid UTF-8/],
    [Buffer.from('fffe610062', 'hex'), /not valid UTF-16/],
    [Buffer.from('fffe00d8', 'hex'), /not valid UTF-16/],
    [Buffer.from('fffe000061000000', 'hex'), /UTF-32/],
  ])('is rejected where it is not text: %#', (bytes, message) => {
    expect(() => decodeText(bytes)).toThrow(message);
    expect(() => decodeValue(bytes)).toThrow(message);
  });

  it.each(['', TEXT, `\uFEFF${TEXT}`, 'a\0b\0'])('keeps the bytes of the value %j', (value) => {
    expect(decodeValue(Buffer.from(value))).toBe(value);
  });

  it('gives the text of a value in UTF-16', () => {
    expect(decodeValue(utf16(`\uFEFF${TEXT}`))).toBe(TEXT);
  });
});

describe('trailing commas', () => {
  it('are dropped outside of strings', () => {
    expect(JSON.parse(withoutTrailingCommas('{"a":[1,"x\\",]",\r\n],"b":",}",}'))).toEqual({ a: [1, 'x",]'], b: ',}' });
  });

  it.each(['[,]', '{,}', '[1,,]', '{"a":,}'])('do not make %s valid', (json) => {
    expect(withoutTrailingCommas(json)).toBe(json);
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

  it('is read from UTF-16, and after text in Latin-1', () => {
    const directory = mkdtempSync(join(tmpdir(), 'coffer-pem-'));
    try {
      for (const bytes of [utf16(`\uFEFF${pem}`), Buffer.from(`friendlyName: caf\xe9\n${pem}`, 'latin1')]) {
        writeFileSync(join(directory, 'key.pem'), bytes);
        expect(createPublicKey(readPemFile(join(directory, 'key.pem'))).equals(publicKey)).toBe(true);
      }
    } finally {
      rmSync(directory, { recursive: true });
    }
  });
});
