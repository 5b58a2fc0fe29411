import { generateKeyPairSync } from 'node:crypto';
import type { Values } from '@coffer/secret-files';
import { searchedValuesOf } from './searched-values.ts';
import { ValueLines } from './value-lines.ts';

const PASSWORD = 'kT9/x2Qm+Zp7@wLr4Vb8';
const newKeys = () =>
  generateKeyPairSync('ec', {
    namedCurve: 'P-256',
    privateKeyEncoding: { type: 'pkcs8', format: 'pem' },
    publicKeyEncoding: { type: 'spki', format: 'pem' },
  });
const { privateKey, publicKey } = newKeys();
const keyLines = privateKey.trim().split('\n');

function linesOf(secret: Values, content: string | Buffer): readonly number[] {
  const search = new ValueLines(searchedValuesOf(secret).map(([, text]) => text));
  return [...new Set(search.occurrencesIn(Buffer.from(content)).map(({ line }) => line))];
}

describe('a password', () => {
  it.each([
    ['alone', PASSWORD],
    ['in a URL', `postgres://shop:${encodeURIComponent(PASSWORD)}@db/shop`],
    ['in a connection string', `Server=db;User Id=shop;Password=${PASSWORD};`],
    ['as the user of a URL', `https://${encodeURIComponent(PASSWORD)}@git.example.com/shop.git`],
    ['nested', { db: [{ auth: PASSWORD }] }],
    ['in a JSON text', JSON.stringify({ db: { auth: PASSWORD } })],
    ['in base64', btoa(PASSWORD)],
    ['with a line break', `${PASSWORD}\n`],
  ])('is found when it is stored %s', (_, stored) => {
    expect(linesOf({ A: stored }, `a\nb = "${PASSWORD}"\n`)).toEqual([2]);
    expect(linesOf({ A: stored }, `a\nb = "${PASSWORD.replace('Z', 'z')}"\n`)).toEqual([]);
  });

  const utf16 = (text: string): Buffer => Buffer.from(text, 'utf16le');
  const wrappedBase64 = btoa(`${'x'.repeat(50)}${PASSWORD}`).replace(/.{76}/, '$&\n');
  it.each([
    ['within a longer text', `a\nxx${PASSWORD}yy`],
    ['percent-encoded', `a\nmysql://u:${encodeURIComponent(PASSWORD)}@h`],
    ['in base64', `a\nAuthorization: Basic ${btoa(`shop:${PASSWORD}`)}`],
    ['in wrapped base64', `#\n${wrappedBase64}\n`],
    ['with CRLF', `a\r\n${PASSWORD}\r\nb\r\n`],
    ['in UTF-16', utf16(`\uFEFFa\r\n${PASSWORD}`)],
    ['in big-endian UTF-16 without a mark', utf16(`a\n${PASSWORD}`).swap16()],
    ['in a binary file', Buffer.concat([Buffer.from([0, 0xff, 10, 0xe2]), Buffer.from(PASSWORD), Buffer.from([0x80])])],
  ])('is found %s', (_, content) => {
    expect(linesOf({ A: PASSWORD }, content)).toEqual([2]);
  });

  it('is found across the windows of a long line, and after binary noise', () => {
    expect(linesOf({ A: PASSWORD }, `a\n${' '.repeat(1024 * 1024 - 10)}${PASSWORD}`)).toEqual([2]);
    expect(linesOf({ A: PASSWORD }, `\0a\n\u0001\nsome text in between\0\n\0${PASSWORD}\0`)).toEqual([4]);
  });

  it('with other letters is found in UTF-16', () => {
    expect(linesOf({ PASSWORD: 'пароль-x7Kq2aZp' }, utf16('\uFEFFa\nпароль-x7Kq2aZp'))).toEqual([2]);
  });

  it('is found on each of its lines', () => {
    expect(linesOf({ A: PASSWORD }, `${PASSWORD}\n\n${btoa(PASSWORD)}`)).toEqual([1, 3]);
  });

  it('that is too short by itself is found with its URL', () => {
    const url = 'postgres://shop:hunter2@db/shop';
    expect(linesOf({ URL: url }, `hunter2\n${url}`)).toEqual([2]);
  });
});

describe('a private key', () => {
  it.each([
    ['as it is', privateKey],
    ['with CRLF', privateKey.replaceAll('\n', '\r\n')],
    ['indented', privateKey.replaceAll(/^/gm, '    ')],
    ['in JSON', JSON.stringify(privateKey)],
    ['in base64', btoa(privateKey)],
    ['quoted line by line', keyLines.map((line) => `"${line}\\n" +`).join('\n')],
    ['as one line without its header', keyLines.slice(1, -1).join('')],
  ])('is found %s', (_, text) => {
    expect(linesOf({ PEM: privateKey }, `#\n#\n${text}\n#`)).toContain(3);
  });

  it.each([
    ['with CRLF', privateKey.replaceAll('\n', '\r\n')],
    ['in a bundle', publicKey + privateKey],
    ['in a JSON text', JSON.stringify({ type: 'service_account', private_key: privateKey })],
  ])('is found when it is stored %s, and no other key is', (_, stored) => {
    expect(linesOf({ A: stored }, privateKey)).not.toEqual([]);
    expect(linesOf({ A: stored }, publicKey + newKeys().privateKey)).toEqual([]);
  });
});

it.each([
  3000,
  true,
  '1700000000',
  'production',
  'db.internal.example.com:5432',
  'shop.c9akciq32xyz.us-east-1.rds.amazonaws.com',
  '192.168.100.200',
  'https://api.example.com/v2/orders?page=1',
  'https://d1x8f3k2q9z7.cloudfront.net/assets',
  'jdbc:postgresql://c9akciq32xyz.example.com:5432/shop',
  'ann.lee+shop@example.com',
  'x7k2m9q4@o4501x.example.com',
  '/etc/ssl/certs/ca-certificates.crt',
  'postgres://shop:${DB_PASSWORD}@db/shop',
  'ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIK0wmN/Cr3JXqmLW7u+g9pTh+wyqDHpSQEIQczXkVx9q ann@laptop',
])('the setting %s is not searched for', (value) => {
  expect(searchedValuesOf({ SETTING: value })).toEqual([]);
});

it('nor is a public key, or a reference', () => {
  expect(searchedValuesOf({ PUBLIC_KEY: publicKey, PASSWORD: '${secret/shared/db#PASSWORD}' })).toEqual([]);
});

it.each([
  ['PASSWORD', 'correct horse battery'],
  ['PASSWORD', 'x7k2m9q4.example.com'],
  ['WEBHOOK', 'https://hooks.example.com/services/T0A1/B0B2/x7Kq2aZp9Lm4Vb8w'],
])('but %s=%s is', (key, value) => {
  expect(searchedValuesOf({ [key]: value })).toEqual([[key, value]]);
});
