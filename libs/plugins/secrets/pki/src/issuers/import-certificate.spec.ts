import { openEngine } from '@coffer/testing';
import type { OpenEngine } from '@coffer/testing';
import { PkiEngine } from '../pki.engine.ts';

describe('an imported certificate', () => {
  let engine: OpenEngine;
  let serial: string;
  let certificate: string;
  beforeEach(async () => {
    engine = await openEngine(new PkiEngine());
    await engine.update('root/generate/internal', { common_name: 'root', key_type: 'ec', ttl: '10h' });
    await engine.update('roles/web', { allow_any_name: true, key_type: 'ec', no_store: true });
    const issued = (await engine.update('issue/web', { common_name: 'a', ttl: '1h' }))?.data;
    serial = String(issued?.serial_number);
    certificate = String(issued?.certificate).replace(/-----[^-]+-----|\s/g, '');
    await engine.update('certs/import', { certificate });
  });
  afterEach(() => engine.close());

  it('takes a later revocation, which no import undoes', async () => {
    await expect(engine.update('certs/import', { certificate, revocation_time: 1000 })).rejects.toThrow('already');
    for (const time of [1000, 0, 2000])
      await engine.update('certs/import', { certificate, revocation_time: time, merge: true });
    expect((await engine.read(`cert/${serial}`))?.data?.revocation_time).toBe(1000);
  });

  it('can be deleted only after it has expired', async () => {
    await engine.update('certs/import', { certificate, revocation_time: 1000, merge: true });
    await expect(engine.delete(`import/cert/${serial}`)).rejects.toThrow('has not expired');
    expect(await engine.list('certs/revoked')).toHaveLength(1);
    await engine.clock.advance(3_700_000);
    await engine.delete(`import/cert/${serial}`);
    expect(await engine.read(`cert/${serial}`)).toBeUndefined();
    expect(await engine.list('certs/revoked')).toEqual([]);
  });
});
