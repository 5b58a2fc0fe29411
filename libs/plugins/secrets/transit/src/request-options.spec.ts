import { constants, createPrivateKey, privateDecrypt, publicEncrypt } from 'node:crypto';
import { openEngine } from '@coffer/testing';
import type { OpenEngine } from '@coffer/testing';
import { TransitEngine } from './transit.engine.ts';

const HELLO = Buffer.from('hello').toString('base64');
const PKCS1 = { padding_scheme: 'pkcs1v15' };
const padding = constants.RSA_PKCS1_PADDING;

let engine: OpenEngine;
/** The RSA key, as PEM. */
let pem: string;

const ask = async (path: string, fields: Readonly<Record<string, unknown>> = {}) =>
  (await engine.update(path, fields))?.data ?? {};
const opened = (ciphertext: unknown): string =>
  privateDecrypt({ key: pem, padding }, Buffer.from(String(ciphertext).slice('vault:v1:'.length), 'base64')).toString(
    'base64',
  );

beforeAll(async () => {
  engine = await openEngine(new TransitEngine());
  await engine.update('keys/rsa', { type: 'rsa-2048', exportable: true });
  pem = ((await engine.read('export/encryption-key/rsa'))?.data?.keys as Record<string, string>)[1] ?? '';
  await engine.update('keys/ec', { type: 'ecdsa-p256' });
  await engine.update('keys/aes');
  await engine.update('keys/aes/rotate');
});
afterAll(() => engine.close());

describe('padding_scheme=pkcs1v15', () => {
  it('decrypts what another program encrypted, alone and in a batch', async () => {
    const sealed = publicEncrypt({ key: createPrivateKey(pem), padding }, Buffer.from('hello'));
    const item = { ciphertext: `vault:v1:${sealed.toString('base64')}`, ...PKCS1 };
    expect(await ask('decrypt/rsa', item)).toEqual({ plaintext: HELLO });
    expect(await ask('decrypt/rsa', { batch_input: [item] })).toMatchObject({ batch_results: [{ plaintext: HELLO }] });
  });

  it('is used by encrypt, datakey and rewrap', async () => {
    expect(opened((await ask('encrypt/rsa', { plaintext: HELLO, ...PKCS1 })).ciphertext)).toBe(HELLO);
    const dataKey = await ask('datakey/plaintext/rsa', PKCS1);
    expect(opened(dataKey.ciphertext)).toBe(dataKey.plaintext);
    const { ciphertext } = await ask('encrypt/rsa', { plaintext: HELLO });
    expect(opened((await ask('rewrap/rsa', { ciphertext, encrypt_padding_scheme: 'pkcs1v15' })).ciphertext)).toBe(
      HELLO,
    );
  });

  it('encrypts 245 bytes with a key of 2048 bits, and no more', async () => {
    const of = (bytes: number) => ({ plaintext: Buffer.alloc(bytes).toString('base64'), ...PKCS1 });
    expect(opened((await ask('encrypt/rsa', of(245))).ciphertext)).toBe(of(245).plaintext);
    await expect(ask('encrypt/rsa', of(246))).rejects.toThrow('at most 245 bytes');
  });

  it('decrypts and rewraps the OAEP ciphertexts that 0.3 returned for this padding', async () => {
    const { ciphertext } = await ask('encrypt/rsa', { plaintext: HELLO });
    const rewrapped = await ask('rewrap/rsa', { ciphertext, decrypt_padding_scheme: 'pkcs1v15' });
    expect(await ask('decrypt/rsa', { ciphertext, ...PKCS1 })).toEqual({ plaintext: HELLO });
    const batch = [{ ciphertext, ...PKCS1 }, { ciphertext: rewrapped.ciphertext }];
    expect(await ask('decrypt/rsa', { batch_input: batch })).toMatchObject({
      batch_results: [{ plaintext: HELLO }, { plaintext: HELLO }],
    });
  });

  it.each([Buffer.alloc(5, 1), Buffer.alloc(256, 0xff)])('rejects bytes that do not fit the modulus', async (bytes) => {
    const ciphertext = `vault:v1:${bytes.toString('base64')}`;
    await expect(ask('decrypt/rsa', { ciphertext, ...PKCS1 })).rejects.toThrow(/^1 error occurred:.*decryption error/s);
  });

  it('is no padding oracle: bad padding gives the same pseudo-random bytes each time', async () => {
    const sealed = publicEncrypt({ key: pem, padding: constants.RSA_NO_PADDING }, Buffer.alloc(256, 1));
    const item = { ciphertext: `vault:v1:${sealed.toString('base64')}`, ...PKCS1 };
    expect(await ask('decrypt/rsa', item)).toEqual(await ask('decrypt/rsa', item));
  });
});

describe('beside batch_input', () => {
  it('key_version applies to the items that name none', async () => {
    const batch_input = [{ plaintext: HELLO }, { plaintext: HELLO, key_version: 2 }];
    const versions = { batch_results: [{ key_version: 1 }, { key_version: 2 }] };
    expect(await ask('encrypt/aes', { key_version: 1, batch_input })).toMatchObject(versions);
    const { ciphertext } = await ask('encrypt/aes', { plaintext: HELLO });
    for (const [path, item] of [
      ['encrypt/aes', { plaintext: HELLO }],
      ['rewrap/aes', { ciphertext }],
    ] as const)
      expect(await ask(path, { key_version: 1, batch_input: [item] })).toMatchObject({
        batch_results: [{ key_version: 1 }],
      });
  });

  it('associated_data is rejected unless each item has its own, since the items do not inherit it', async () => {
    const encrypt = (item: object) => engine.update('encrypt/aes', { associated_data: HELLO, batch_input: [item] });
    await expect(encrypt({ plaintext: HELLO })).rejects.toThrow('set it in each item');
    await encrypt({ plaintext: HELLO, associated_data: HELLO });
    expect(engine.warnings).toEqual([
      expect.stringContaining('associated_data has no effect together with batch_input'),
    ]);
  });
});

describe('ECDSA', () => {
  it.each([2, 44, 10_000])('signs a prehashed input of %d bytes, with a warning', async (bytes) => {
    const sent = { input: Buffer.alloc(bytes, 7).toString('base64'), prehashed: true };
    const signed = await engine.update('sign/ec', sent);
    expect(engine.warnings).toEqual([expect.stringContaining('length matches no hash')]);
    const signature = signed?.data?.signature;
    expect(await ask('verify/ec', { ...sent, signature })).toEqual({ valid: true });
    expect(await ask('verify/ec', { ...sent, signature, prehashed: false })).toEqual({ valid: false });
  });
});

describe('random', () => {
  it('returns up to 10 MiB', async () => {
    expect((await ask('random/200000', { format: 'hex', drbg: 'auto' })).random_bytes).toHaveLength(400_000);
    await expect(ask('random/10485761')).rejects.toThrow('less than 10485760');
    await expect(ask('random', { drbg: 'x' })).rejects.toThrow('drbg: expected');
  });
});
