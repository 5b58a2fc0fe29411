import { createPrivateKey, createPublicKey, generateKeyPairSync } from 'node:crypto';
import type { KeyObject } from 'node:crypto';
import { openEngine } from '@coffer/testing';
import type { OpenEngine } from '@coffer/testing';
import { wrapKey } from './key-wrap.ts';
import { TransitEngine } from '../transit.engine.ts';

let engine: OpenEngine;
let wrapped: (bytes: Buffer) => string;
beforeAll(async () => {
  engine = await openEngine(new TransitEngine());
  const pem = String((await engine.read('wrapping_key'))?.data?.public_key);
  const to = createPublicKey(pem).export({ format: 'der', type: 'spki' }).toString('base64');
  wrapped = (bytes) => wrapKey(to, 'sha256', bytes).toString('base64');
});
afterAll(() => engine.close());

const newPair = () => generateKeyPairSync('ec', { namedCurve: 'P-256' });
const wrappedHalf = (key: KeyObject): string => wrapped(key.export({ format: 'der', type: 'pkcs8' }));

describe('an import', () => {
  it('gives the version that it names its private half, once, and no other', async () => {
    const { publicKey, privateKey } = newPair();
    const public_key = publicKey.export({ format: 'pem', type: 'spki' });
    await engine.update('keys/half/import', { type: 'ecdsa-p256', public_key });
    const complete = (sent: Record<string, unknown>) =>
      engine.update('keys/half/import_version', { version: 1, ...sent });
    await expect(complete({ ciphertext: wrappedHalf(newPair().privateKey) })).rejects.toThrow('does not match');
    await expect(complete({ public_key })).rejects.toThrow('already has a public key');
    await expect(complete({ version: 2, ciphertext: wrappedHalf(privateKey) })).rejects.toThrow('no such key version');
    const hmac = async () => (await engine.update('hmac/half', { input: '' }))?.data?.hmac;
    const before = await hmac();
    await complete({ ciphertext: wrappedHalf(privateKey) });
    expect((await engine.update('sign/half', { input: '' }))?.data?.key_version).toBe(1);
    expect(await hmac()).toBe(before);
    await expect(complete({ ciphertext: wrappedHalf(privateKey) })).rejects.toThrow('cannot be updated');
  });

  it('makes no key that only seems to be convergent', async () => {
    const sent = { ciphertext: wrapped(Buffer.alloc(32, 1)), derived: true, convergent_encryption: true };
    await expect(engine.update('keys/same/import', sent)).rejects.toThrow('convergent');
  });

  it('adds nothing to a key that is out of use', async () => {
    const ciphertext = wrapped(Buffer.alloc(32, 1));
    await engine.update('keys/unused/import', { ciphertext });
    await engine.delete('keys/unused/soft-delete');
    await expect(engine.update('keys/unused/import_version', { ciphertext })).rejects.toThrow('soft-deleted');
  });
});

describe('an export', () => {
  const shown = async (path: string, format: string): Promise<string> =>
    String(((await engine.ask('read', `export/${path}/v1`, { format }))?.data?.keys as Record<string, string>)[1]);

  it.each(['ecdsa-p256', 'ed25519', 'rsa-2048'])('of %s has the format that is asked for', async (type) => {
    await engine.update(`keys/${type}`, { type, exportable: true });
    const der = Buffer.from(await shown(`signing-key/${type}`, 'der'), 'base64');
    const key = createPrivateKey({ key: der, format: 'der', type: 'pkcs8' });
    const half = createPublicKey(key);
    expect(`${await shown(`signing-key/${type}`, 'pem')}\n`).toBe(key.export({ format: 'pem', type: 'pkcs8' }));
    expect(`${await shown(`public-key/${type}`, 'pem')}\n`).toBe(half.export({ format: 'pem', type: 'spki' }));
    expect(await shown(`public-key/${type}`, 'der')).toBe(
      half.export({ format: 'der', type: 'spki' }).toString('base64'),
    );
  });

  it('wraps no key whose private half is elsewhere', async () => {
    const public_key = newPair().publicKey.export({ format: 'pem', type: 'spki' });
    await engine.update('keys/public/import', { type: 'ecdsa-p256', public_key, exportable: true });
    await engine.update('keys/to', { type: 'rsa-2048' });
    await expect(engine.read('byok-export/to/public')).rejects.toThrow('no private key');
  });

  it('refuses a format that the key does not have', async () => {
    await engine.update('keys/aes', { exportable: true });
    await engine.update('keys/curve', { type: 'ecdsa-p256' });
    expect(await shown('encryption-key/aes', 'raw')).toBe(await shown('encryption-key/aes', ''));
    await expect(shown('encryption-key/aes', 'pem')).rejects.toThrow('format: expected raw');
    await expect(shown('public-key/curve', 'raw')).rejects.toThrow('format: expected der or pem');
    await expect(shown('hmac-key/aes', 'junk')).rejects.toThrow('invalid format');
  });
});
