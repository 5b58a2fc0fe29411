import { createPrivateKey, createPublicKey, generateKeyPairSync, verify } from 'node:crypto';
import { openEngine } from '@coffer/testing';
import type { OpenEngine } from '@coffer/testing';
import { readRequest } from '@coffer/x509';
import { wrapKey } from './import-export/key-wrap.ts';
import { TransitEngine } from './transit.engine.ts';

const HELLO = Buffer.from('hello').toString('base64');
const OPEN = { exportable: true, allow_plaintext_backup: true };

const SIGNERS = [
  ['ml-dsa', '44'],
  ['ml-dsa', '87'],
  ['slh-dsa', 'slh-dsa-sha2-128f'],
] as const;

describe('transit with keys that last beyond quantum computers', () => {
  let engine: OpenEngine;
  const ask = async (path: string, sent: Record<string, unknown> = {}) =>
    ((await engine.update(path, sent))?.data ?? {}) as Readonly<Record<string, string>>;
  beforeEach(async () => {
    engine = await openEngine(new TransitEngine());
  });
  afterEach(() => engine.close());

  it.each(SIGNERS)('signs with %s of %s, so that others can verify it', async (type, set) => {
    const made = await engine.update('keys/k', { type, parameter_set: set, ...OPEN });
    expect(made?.data).toMatchObject({ type, parameter_set: set, supports_signing: true, supports_encryption: false });
    const { signature = '' } = await ask('sign/k', { input: HELLO });
    expect(await ask('verify/k', { input: HELLO, signature })).toEqual({ valid: true });
    expect(await ask('verify/k', { input: 'b3RoZXI=', signature })).toEqual({ valid: false });
    const bytes = Buffer.from(signature.slice('vault:v1:'.length), 'base64');
    expect(verify(null, Buffer.from('hello'), await exported('public-key'), bytes)).toBe(true);
    await expect(engine.update('sign/k', { input: HELLO, prehashed: true })).rejects.toThrow('sign the full message');
  });

  const exported = async (kind: string, name = 'k'): Promise<string> => {
    const { keys } = (await engine.read(`export/${kind}/${name}`))?.data as { readonly keys: { readonly 1: string } };
    return keys[1];
  };

  it.each([
    [...SIGNERS[0], 'signing-key'],
    [...SIGNERS[2], 'signing-key'],
    ['ml-kem', '768', 'encryption-key'],
  ])('brings a key of %s with %s back from its backup', async (type, set, kind) => {
    await engine.update('keys/k', { type, parameter_set: set, ...OPEN });
    const { backup } = (await engine.read('backup/k'))?.data ?? {};
    await engine.update('restore/restored', { backup });
    const pem = await exported(kind);
    expect(await exported(kind, 'restored')).toBe(pem);
    expect(createPrivateKey(pem).asymmetricKeyType).toBe(type === 'slh-dsa' ? set : `${type}-${set}`);
  });

  it('takes keys that were made elsewhere', async () => {
    const bytesOf = (pem: string): Buffer => Buffer.from(pem.replaceAll(/-----[^-]+-----|\n/g, ''), 'base64');
    const { public_key: mount } = (await engine.read('wrapping_key'))?.data as { readonly public_key: string };
    const key = generateKeyPairSync('ml-dsa-65' as 'ed25519');
    const bytes = key.privateKey.export({ type: 'pkcs8', format: 'der' });
    const ciphertext = wrapKey(bytesOf(mount).toString('base64'), 'sha256', bytes).toString('base64');
    await engine.update('keys/k/import', { type: 'ml-dsa', parameter_set: '65', ciphertext });
    expect(createPublicKey(await exported('public-key')).equals(key.publicKey)).toBe(true);
    const other = { type: 'ml-dsa', parameter_set: '44', ciphertext };
    await expect(engine.update('keys/other/import', other)).rejects.toThrow('expected a key of type ml-dsa');
  });

  it.each(['512', '768', '1024'])('encrypts texts of any length with ML-KEM-%s', async (set) => {
    await engine.update('keys/k', { type: 'ml-kem', parameter_set: set });
    const plaintext = Buffer.alloc(10_000, 'x').toString('base64');
    const bound = { associated_data: 'YQ==' };
    const { ciphertext = '' } = await ask('encrypt/k', { plaintext, ...bound });
    expect(await ask('decrypt/k', { ciphertext, ...bound })).toEqual({ plaintext });
    await expect(engine.update('decrypt/k', { ciphertext })).rejects.toThrow('authentication failed');
    const changed = `vault:v1:AAAA${ciphertext.slice('vault:v1:AAAA'.length)}`;
    await expect(engine.update('decrypt/k', { ciphertext: changed, ...bound })).rejects.toThrow(
      'authentication failed',
    );
    await expect(engine.update('decrypt/k', { ciphertext: 'vault:v1:AAAA' })).rejects.toThrow('ciphertext length');
    await engine.update('keys/k/rotate');
    expect(await ask('rewrap/k', { ciphertext, ...bound })).toMatchObject({ key_version: 2 });
    const made = await ask('datakey/plaintext/k');
    expect(await ask('decrypt/k', { ciphertext: made.ciphertext })).toEqual({ plaintext: made.plaintext });
  });

  it('encrypts for a public key whose private half is elsewhere', async () => {
    const { publicKey } = generateKeyPairSync('ml-kem-768' as 'ed25519');
    const pem = publicKey.export({ type: 'spki', format: 'pem' });
    await engine.update('keys/k/import', { type: 'ml-kem', parameter_set: '768', public_key: pem });
    const { ciphertext } = await ask('encrypt/k', { plaintext: HELLO });
    await expect(engine.update('decrypt/k', { ciphertext })).rejects.toThrow('does not have a private counterpart');
    const other = { type: 'ml-kem', parameter_set: '512', public_key: pem };
    await expect(engine.update('keys/other/import', other)).rejects.toThrow('expected a key of type ml-kem');
  });

  it('asks an authority to certify a key', async () => {
    await engine.update('keys/k', { type: 'ml-dsa', parameter_set: '65' });
    const { csr = '' } = await ask('keys/k/csr');
    const der = Buffer.from(csr.replaceAll(/-----[^-]+-----|\n/g, ''), 'base64');
    expect(readRequest(der).publicKey.asymmetricKeyType).toBe('ml-dsa-65');
  });

  it.each([
    ['ml-dsa', undefined],
    ['ml-dsa', '768'],
    ['ml-kem', '65'],
    ['slh-dsa', '128s'],
  ])('says which parameter sets %s has, and that %s is none', async (type, set) => {
    const sent = { type, ...(set === undefined ? {} : { parameter_set: set }) };
    await expect(engine.update('keys/k', sent)).rejects.toThrow(`invalid parameter set "${set ?? ''}" for key type`);
  });
});
