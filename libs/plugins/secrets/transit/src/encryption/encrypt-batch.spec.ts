import { randomBytes } from 'node:crypto';
import { openEngine } from '@coffer/testing';
import { TransitEngine } from '../transit.engine.ts';

type Items = readonly Readonly<Record<string, unknown>>[];

async function withKey(type: string) {
  const engine = await openEngine(new TransitEngine());
  await engine.update('keys/k', { type });
  await engine.update('keys/k/rotate');
  return async (action: string, batch_input: Items) =>
    (await engine.update(`${action}/k`, { batch_input }))?.data?.batch_results as Items;
}

describe('an encrypted batch', () => {
  it.each(['aes128-gcm96', 'aes256-gcm96', 'chacha20-poly1305', 'xchacha20-poly1305'])(
    'by %s decrypts item by item',
    async (type) => {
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
    },
  );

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
  ])('gives %j a result of its own', async (item, expected) => {
    const batch = await withKey('aes256-gcm96');
    const first = 'context' in item ? item : { plaintext: 'QUJD' };
    expect((await batch('encrypt', [first, item]))[1]).toMatchObject(expected);
  });

  it('passes over bits that the last letter of a text has to spare, as Go does', async () => {
    const batch = await withKey('aes256-gcm96');
    const results = await batch('encrypt', [{ plaintext: 'Qf==' }, { plaintext: 'QUL=' }]);
    expect(await batch('decrypt', results)).toMatchObject([{ plaintext: 'QQ==' }, { plaintext: 'QUI=' }]);
  });

  it('gives each item a nonce of its own', async () => {
    const engine = await openEngine(new TransitEngine());
    const batch_input = ['', 'a"b\\', '\n\u2028ä\ud800'].map((reference) => ({ plaintext: 'QUJD', reference }));
    const data = (await engine.update('encrypt/k', { batch_input }))?.data ?? {};
    expect(new Set((data.batch_results as Items).map(({ ciphertext }) => ciphertext)).size).toBe(3);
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

  it.each(['aes128-gcm96', 'aes256-gcm96', 'chacha20-poly1305', 'xchacha20-poly1305'])(
    'by %s rejects a ciphertext with any byte changed or cut off',
    async (type) => {
      const batch = await withKey(type);
      const [result] = await batch('encrypt', [{ plaintext: 'QUJD' }]);
      const sealed = Buffer.from(String(result?.ciphertext).slice('vault:v2:'.length), 'base64');
      const damaged = [...sealed.keys()].flatMap((at) => [
        sealed.map((byte, index) => (index === at ? byte ^ 1 : byte)) as Buffer,
        sealed.subarray(0, at),
      ]);
      const results = await batch(
        'decrypt',
        damaged.map((bytes) => ({ ciphertext: `vault:v2:${bytes.toString('base64')}` })),
      );
      expect(new Set(results.map(({ error }) => error))).toEqual(
        new Set(['cipher: message authentication failed', 'invalid ciphertext length']),
      );
    },
  );

  it('binds an item to its associated data', async () => {
    const batch = await withKey('aes256-gcm96');
    const [, bound] = await batch('encrypt', [{ plaintext: '' }, { plaintext: 'QUJD', associated_data: 'QQ==' }]);
    expect(await batch('decrypt', [{ ...bound }, { ...bound, associated_data: 'QQ==' }])).toMatchObject([
      { error: 'cipher: message authentication failed' },
      { plaintext: 'QUJD' },
    ]);
  });
});
