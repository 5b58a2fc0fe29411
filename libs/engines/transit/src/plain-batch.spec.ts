import { randomBytes } from 'node:crypto';
import { systemRandom } from '@coffer/kernel';
import { dataJson } from '@coffer/sdk';
import { openEngine } from '@coffer/testing';
import type { Key } from './key.ts';
import { encryptPlainBatch } from './plain-batch.ts';
import { TransitEngine } from './transit.engine.ts';

type Items = readonly Readonly<Record<string, unknown>>[];

async function withKey(type: string) {
  const engine = await openEngine(new TransitEngine());
  await engine.update('keys/k', { type });
  await engine.update('keys/k/rotate');
  return async (action: string, batch_input: Items) =>
    (await engine.update(`${action}/k`, { batch_input }))?.data?.batch_results as Items;
}

describe('a batch that is encrypted at once', () => {
  it.each(['aes128-gcm96', 'aes256-gcm96', 'chacha20-poly1305'])('by %s decrypts item by item', async (type) => {
    const batch = await withKey(type);
    const items = Array.from({ length: 70 }, (_, length) => ({
      plaintext: randomBytes(length).toString('base64'),
      reference: `item ${String(length)}`,
    }));
    const results = await batch('encrypt', items);
    for (const { ciphertext, key_version } of results) {
      const bytes = Buffer.from(String(ciphertext).slice('vault:v2:'.length), 'base64');
      expect([ciphertext, key_version]).toEqual([`vault:v2:${bytes.toString('base64')}`, 2]);
    }
    expect(await batch('decrypt', results)).toEqual(items);
  });

  it.each([
    [{ plaintext: 'QU-D' }, { error: 'illegal base64 data at input byte 2' }],
    [{ plaintext: 'Q===' }, { error: 'illegal base64 data at input byte 1' }],
    [{ plaintext: 'QQ=Q' }, { error: 'illegal base64 data at input byte 2' }],
    [{ plaintext: 'QQ==QQ==' }, { error: 'illegal base64 data at input byte 4' }],
    [{ plaintext: 'QU!=' }, { error: 'illegal base64 data at input byte 2' }],
    [{ plaintext: 'QUJ' }, { error: 'illegal base64 data at input byte 0' }],
    [{ plaintext: 'QUJD', context: '!' }, { error: 'illegal base64 data at input byte 0' }],
    [{ plaintext: 'QUJD', key_version: 1 }, { key_version: 1 }],
    [{ plaintext: 'QUJD', key_version: true }, { error: 'key_version: expected a whole number' }],
    [{ plaintext: 'QUJD', key_version: false }, { error: 'key_version: expected a whole number' }],
  ])('leaves %j to the way of single items', async (item, expected) => {
    const batch = await withKey('aes256-gcm96');
    const first = 'context' in item ? item : { plaintext: 'QUJD' };
    expect((await batch('encrypt', [first, item]))[1]).toMatchObject(expected);
  });

  it('passes over bits that the last letter of a text has to spare, as Go does', async () => {
    const batch = await withKey('aes256-gcm96');
    const results = await batch('encrypt', [{ plaintext: 'Qf==' }, { plaintext: 'QUL=' }]);
    expect(await batch('decrypt', results)).toMatchObject([{ plaintext: 'QQ==' }, { plaintext: 'QUI=' }]);
  });

  it('gives each item a nonce of its own, and writes the JSON that JSON.stringify would', async () => {
    const engine = await openEngine(new TransitEngine());
    const batch_input = ['', 'a"b\\', '\n\u2028ä\ud800'].map((reference) => ({ plaintext: 'QUJD', reference }));
    const data = (await engine.update('encrypt/k', { batch_input }))?.data ?? {};
    expect(new Set((data.batch_results as Items).map(({ ciphertext }) => ciphertext)).size).toBe(3);
    expect(Object.getOwnPropertySymbols(data)).toHaveLength(1);
    expect(dataJson(data)).toBe(JSON.stringify(data));
  });

  it.each([1, 2, 7])('writes that JSON for %d items of all lengths without references', async (length) => {
    const engine = await openEngine(new TransitEngine());
    const batch_input = Array.from({ length }, (_, bytes) => ({ plaintext: randomBytes(bytes).toString('base64') }));
    const data = (await engine.update('encrypt/k', { batch_input }))?.data ?? {};
    expect(dataJson(data)).toBe(JSON.stringify(data));
  });

  it('takes null for a member that is left out, and passes over those of other names', async () => {
    const batch = await withKey('aes256-gcm96');
    const unset = { context: null, associated_data: null, key_version: null, reference: null, nonce: null, row: 5 };
    const [result] = await batch('encrypt', [{ plaintext: 'QUJD', ...unset }]);
    expect(await batch('decrypt', [{ ...result, ...unset }])).toEqual([{ plaintext: 'QUJD', reference: '' }]);
    await expect(batch('encrypt', [{ plaintext: null }])).rejects.toThrow("'[0].plaintext' expected type 'string'");
    for (const name of ['context', 'associated_data', 'reference'])
      await expect(batch('encrypt', [{ plaintext: '', [name]: 5 }])).rejects.toThrow(`'[0].${name}' expected type`);
  });

  it('takes base64 in lines, as the program of that name writes it', async () => {
    const batch = await withKey('aes256-gcm96');
    const [result] = await batch('encrypt', [{ plaintext: 'QUJD\r\nREVG\r\n' }]);
    const ciphertext = `${String(result?.ciphertext)}\n`;
    expect(await batch('decrypt', [{ ciphertext }])).toMatchObject([{ plaintext: 'QUJDREVG' }]);
    const [made] = await batch('hmac', [{ input: 'QUJD' }]);
    expect(
      await batch('verify', [{ input: 'QUJD\n', hmac: `${String(made?.hmac)}\n`, signature: null }]),
    ).toMatchObject([{ valid: true }]);
  });

  it('leaves a key without its latest version, as older programs restored it, to the way of single items', () => {
    const key = { type: 'aes256-gcm96', latestVersion: 2, versions: {} } as Key;
    expect(encryptPlainBatch(key, [{ plaintext: '' }], systemRandom)).toBeUndefined();
  });

  it('binds an item to its associated data', async () => {
    const batch = await withKey('aes256-gcm96');
    const [, bound] = await batch('encrypt', [{ plaintext: '' }, { plaintext: 'QUJD', associated_data: 'QQ==' }]);
    expect(await batch('decrypt', [{ ...bound }, { ...bound, associated_data: 'QQ==' }])).toMatchObject([
      { error: 'cipher: message authentication failed' },
      { plaintext: 'QUJD' },
    ]);
  });
});
