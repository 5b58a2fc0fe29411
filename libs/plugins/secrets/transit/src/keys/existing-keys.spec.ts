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
  expect((await engine.update('keys/k', settings))?.data).toEqual(created?.data);
  await engine.update('keys/plain', {});
  await expect(engine.update('keys/plain', settings)).rejects.toThrow('key plain already exists with');
});

it('compares only the fields that were sent', async () => {
  const engine = await openEngine(new TransitEngine());
  const signing = await engine.update('keys/signing', { type: 'ed25519' });
  expect((await engine.update('keys/signing', {}))?.data).toEqual(signing?.data);
  await expect(engine.update('keys/signing', { type: 'aes256-gcm96' })).rejects.toThrow('send type=ed25519');
  expect((await engine.update('keys/signing', { type: 'ed25519' }))?.data).toEqual(signing?.data);
  const exportable = await engine.update('keys/exportable', { exportable: true });
  expect((await engine.update('keys/exportable', {}))?.data).toEqual(exportable?.data);
  expect(engine.warnings).toEqual([]);
});
