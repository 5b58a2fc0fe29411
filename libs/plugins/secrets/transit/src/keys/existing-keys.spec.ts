import { openEngine } from '@coffer/testing';
import { TransitEngine } from '../transit.engine.ts';

it.each([
  { type: 'hmac', key_size: 48 },
  { type: 'ml-dsa', parameter_set: '44' },
  { type: 'ml-kem', parameter_set: 768 },
  { type: 'ed25519', derived: true },
  { derived: true, convergent_encryption: true },
  { exportable: true, allow_plaintext_backup: true, auto_rotate_period: '24h' },
])('creates a key again only with the settings that it has: %j', async (settings) => {
  const engine = await openEngine(new TransitEngine());
  const created = await engine.update('keys/k', settings);
  for (const again of [settings, {}]) expect((await engine.update('keys/k', again))?.data).toEqual(created?.data);
  await engine.update('keys/plain', {});
  await expect(engine.update('keys/plain', settings)).rejects.toThrow('already exists with another type');
});
