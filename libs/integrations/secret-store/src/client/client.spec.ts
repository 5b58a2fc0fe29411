import { CredentialsRejected, SecretBusy, isRateLimit, isRejection } from '../store-errors.ts';
import { hasVersion, isDuring } from '../versions.ts';
import { quoted, rejectionAfterWrite, statusError } from './errors.ts';
import { checkTags, listedSecret } from './tags.ts';
import { baseUrl, checkSize, checkedName } from './validation.ts';

const RULES = { vaultTag: 'vault', countMax: 4, key: /^\w+$/, value: /^\w*$/, expected: 'letters' };

it.each([
  [302, 'bad-request', true],
  [400, 'bad-request', true],
  [401, 'bad-request', false],
  [403, 'bad-request', true],
  [408, 'outside-failed', false],
  [429, 'quota-exceeded', false],
  [500, 'outside-failed', false],
  [0, 'outside-failed', false],
])('the status %d means %s, and concerns only its secret: %s', (status, code, expected) => {
  const error = statusError(status, '');
  expect([error.code, isRejection(error), isRateLimit(error)]).toEqual([code, expected, status === 429]);
});

it('does not take a busy secret for a rate limit', () => {
  expect(isRateLimit(new SecretBusy(''))).toBe(false);
});

it.each([
  ['invalid a"b', ''],
  [String.raw`invalid "a\"b"`, ''],
  ['invalid\n name', ' (invalid name)'],
])('quotes the message %j as %j', (message, expected) => {
  expect(quoted(message, [undefined, '', 'a"b'])).toBe(expected);
});

it.each([new CredentialsRejected(''), statusError(429, ''), statusError(500, '')])(
  'keeps the version of a write whose next step fails for now: %#',
  async (error) => {
    const result = rejectionAfterWrite({ version: '1' }, Promise.reject(error));
    await expect(result).rejects.toMatchObject({ code: 'outside-failed', written: { version: '1' } });
  },
);

it.each(['http://store.test', 'ftp://store.test', 'https://a@store.test', 'https://store.test/?a', 'store.test'])(
  'rejects the URL %s',
  (url) => {
    expect(() => baseUrl('uri', url)).toThrow('uri: expected an https URL');
  },
);

it('counts the bytes of a value and the characters of a name, and alters neither', () => {
  expect([checkSize('éé', 1, 4), checkSize('', 0, 4), checkedName('abc', 3)]).toEqual([undefined, undefined, 'abc']);
  expect(() => checkSize('ééa', 1, 4)).toThrow('exceeds');
  expect(() => checkSize('', 1, 4)).toThrow('no empty values');
  expect(() => checkSize('\ud800', 1, 4)).toThrow('not valid Unicode');
  expect(() => checkedName('abcd', 3)).toThrow('1 to 3 characters');
});

it('leaves room for the built-in tags, by which it recognizes the copies of Coffer and Vault', () => {
  expect(checkTags(RULES, { a: '', b: '' })).toBeUndefined();
  expect(() => checkTags(RULES, { a: '', b: '', c: '' })).toThrow('at most 2');
  expect(() => checkTags(RULES, { Vault: '' })).toThrow('built-in');
  const synced = ['coffer-sync', 'vault', 'other'].map((tag) => listedSecret(RULES, 'a', { [tag]: '' }).isSynced);
  expect(synced).toEqual([true, true, false]);
});

it('attributes a version to a write only within its time, or by its name', () => {
  const write = { id: '', fromMs: 1500, toMs: 3000 };
  expect([1499, 1500, 3000, 3001].map((atMs) => isDuring(write, atMs))).toEqual([false, true, true, false]);
  expect([500, 1000].map((atMs) => isDuring(write, atMs, 1000))).toEqual([false, true]);
  expect(['x/a', 'b', 'x/b'].map((version) => hasVersion(['*/a', 'b'], version))).toEqual([true, true, false]);
});
