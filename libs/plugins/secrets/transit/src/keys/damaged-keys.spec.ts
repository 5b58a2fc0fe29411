import { createPublicKey, generateKeyPairSync } from 'node:crypto';
import { openEngine } from '@coffer/testing';
import { TransitEngine } from '../transit.engine.ts';

const engine = await openEngine(new TransitEngine());
await engine.update('keys/k', { type: 'ecdsa-p256', exportable: true, allow_plaintext_backup: true });
const whole = atob(String((await engine.read('backup/k'))?.data?.backup));

describe('a key that would fail at its first use', () => {
  it.each([
    ['certificate_chain', '"a"', 'version 1 is not a valid'],
    ['hmac_key', '1', 'version 1 is not a valid'],
    ['ec_d', '12345678901234567890', 'version 1 is not a valid'],
    ['auto_rotate_period', '1000000000000000000000000000000', '292 years at most'],
    ['deletion_allowed', '12345678901234567890', 'expected deletion_allowed to be true or false'],
  ])('is not restored with another %s', async (name, value, why) => {
    const backup = btoa(whole.replaceAll(new RegExp(`(?<="${name}":)[^,}]+`, 'g'), value));
    await expect(engine.update('restore/other', { backup })).rejects.toThrow(why);
  });

  it('is not imported', async () => {
    const jwk = generateKeyPairSync('rsa', { modulusLength: 2048 }).publicKey.export({ format: 'jwk' });
    const public_key = createPublicKey({ key: { ...jwk, e: 'BA' }, format: 'jwk' }).export({
      format: 'pem',
      type: 'spki',
    });
    await expect(engine.update('keys/other/import', { type: 'rsa-2048', public_key })).rejects.toThrow(
      'parameters are inconsistent',
    );
  });
});
