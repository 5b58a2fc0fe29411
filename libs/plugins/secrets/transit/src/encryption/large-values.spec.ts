import { createDecipheriv, randomBytes } from 'node:crypto';
import { loopIterationsDuring, openEngine } from '@coffer/testing';
import { TransitEngine } from '../transit.engine.ts';

const plaintext = randomBytes(700_001).toString('base64');
const engine = await openEngine(new TransitEngine());
afterAll(() => engine.close());

const post = async (path: string, fields: Record<string, unknown>) =>
  (await engine.update(path, fields))?.data as Record<'ciphertext' | 'plaintext', string>;

describe('a large value', () => {
  it.each(['aes256-gcm96', 'chacha20-poly1305', 'xchacha20-poly1305'])(
    'converges, and decrypts only unchanged, with %s',
    async (type) => {
      await post(`keys/${type}`, { type, derived: true, convergent_encryption: true });
      const context = 'AA==';
      const { ciphertext } = await post(`encrypt/${type}`, { plaintext, context });
      expect(await post(`encrypt/${type}`, { plaintext, context })).toMatchObject({ ciphertext });
      expect(await post(`decrypt/${type}`, { ciphertext, context })).toEqual({ plaintext });
      const changed = ciphertext.slice(0, 500_000) + 'A'.repeat(32) + ciphertext.slice(500_032);
      await expect(post(`decrypt/${type}`, { ciphertext: changed, context })).rejects.toThrow('authentication failed');
    },
  );

  it('is encrypted in slices, into one AES-GCM message', async () => {
    await post('keys/k', { exportable: true });
    let ciphertext = '';
    const iterations = await loopIterationsDuring(
      async () => ({ ciphertext } = await post('encrypt/k', { plaintext })),
    );
    expect(iterations).toBeGreaterThan(3);
    const keys = (await engine.read('export/encryption-key/k'))?.data?.keys as { 1: string };
    const sealed = Buffer.from(ciphertext.slice('vault:v1:'.length), 'base64');
    const decipher = createDecipheriv('aes-256-gcm', Buffer.from(keys[1], 'base64'), sealed.subarray(0, 12));
    decipher.setAuthTag(sealed.subarray(-16));
    expect(Buffer.concat([decipher.update(sealed.subarray(12, -16)), decipher.final()]).toString('base64')).toBe(
      plaintext,
    );
  });
});
