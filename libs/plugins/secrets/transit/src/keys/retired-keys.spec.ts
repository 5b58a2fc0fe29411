import { createPublicKey, generateKeyPairSync } from 'node:crypto';
import { openEngine } from '@coffer/testing';
import type { OpenEngine } from '@coffer/testing';
import { importedSecret } from '../import-export/imported-version.ts';
import { ed25519Parts } from './key-material.ts';
import { emptyKey } from './new-key.ts';
import { TransitEngine } from '../transit.engine.ts';

const OPEN = { exportable: true, allow_plaintext_backup: true };

let engine: OpenEngine;
beforeEach(async () => {
  engine = await openEngine(new TransitEngine());
});
afterEach(() => engine.close());

describe('a version that was retired', () => {
  beforeEach(async () => {
    await engine.update('keys/k', OPEN);
    await engine.update('keys/k/rotate');
    await engine.update('keys/k/config', { min_decryption_version: 2, min_encryption_version: 2 });
  });

  it('does not leave wrapped', async () => {
    await engine.update('keys/to', { type: 'rsa-2048' });
    expect(Object.keys((await engine.read('byok-export/to/k'))?.data?.keys ?? {})).toEqual(['2']);
    expect(Object.keys((await engine.read('byok-export/to/k/v2'))?.data?.keys ?? {})).toEqual(['2']);
    await expect(engine.read('byok-export/to/k/1')).rejects.toThrow('below minimum decryption version');
  });

  it('signs no CSR', async () => {
    await engine.update('keys/s', { type: 'ed25519' });
    await engine.update('keys/s/rotate');
    await engine.update('keys/s/config', { min_encryption_version: 2 });
    await expect(engine.update('keys/s/csr', { version: 1 })).rejects.toThrow('minimum encryption key version');
    expect((await engine.update('keys/s/csr', { version: 2 }))?.data?.csr).toContain('CERTIFICATE REQUEST');
  });

  it('makes no HMAC', async () => {
    await expect(engine.update('hmac/k', { input: '', key_version: 1 })).rejects.toThrow('version is too old');
  });
});

describe('a key that is out of use', () => {
  let backup: string;
  beforeEach(async () => {
    await engine.update('keys/k', { type: 'ed25519', ...OPEN });
    backup = String((await engine.read('backup/k'))?.data?.backup);
    await engine.delete('keys/k/soft-delete');
  });

  it('is not shown, and signs no request', async () => {
    await expect(engine.read('export/signing-key/k')).rejects.toThrow('soft-deleted');
    await expect(engine.read('backup/k')).rejects.toThrow('soft-deleted');
    await expect(engine.update('keys/k/csr')).rejects.toThrow('soft-deleted');
  });

  it('comes back out of use from a backup that says so', async () => {
    await engine.update('restore/again', {
      backup: btoa(atob(backup).replace('"policy":{', '"policy":{"soft_deleted":true,')),
    });
    await expect(engine.update('sign/again', { input: '' })).rejects.toThrow('soft-deleted');
  });
});

describe('a key from elsewhere', () => {
  it('has its own seed, whatever follows it in PKCS #8', () => {
    const { privateKey } = generateKeyPairSync('ed25519');
    const half = createPublicKey(privateKey).export({ format: 'der', type: 'spki' }).subarray(-32);
    const sent = Buffer.concat([privateKey.export({ format: 'der', type: 'pkcs8' }), half]);
    const version = importedSecret(engine.mount, emptyKey({ type: 'ed25519' }), sent);
    expect(ed25519Parts(version).seed.toString('base64url')).toBe(privateKey.export({ format: 'jwk' }).d);
  });

  async function restoreWith(change: object): Promise<void> {
    await engine.update('keys/k', OPEN);
    const text = Buffer.from(String((await engine.read('backup/k'))?.data?.backup), 'base64').toString();
    const content = JSON.parse(text) as { readonly archived_keys: { readonly keys: readonly object[] } };
    for (const version of content.archived_keys.keys) Object.assign(version, change);
    await engine.update('restore/again', { backup: Buffer.from(JSON.stringify(content)).toString('base64') });
  }

  it.each([{ key: 'AAAA' }, { key: null }, { time: 'never' }])('is not restored with %j', async (change) => {
    await expect(restoreWith(change)).rejects.toThrow('backup: version 1 is not a valid');
  });

  it('makes no HMAC that anybody could make, where its backup has no key for them', async () => {
    await restoreWith({ hmac_key: null });
    await expect(engine.update('hmac/again', { input: '' })).rejects.toThrow('no HMAC key exists');
  });
});
