import type { OpenEngine } from '@coffer/testing';
import { AcmeClient, openAcme, registeredIn } from './acme-client.fixture.ts';

const ID = '00000001-0000-4000-8000-000000000000';

describe('pki/import/acme-account and pki/import/acme-eab', () => {
  let engine: OpenEngine;
  beforeEach(async () => {
    engine = await openAcme();
  });
  afterEach(() => engine.close());

  it('does not make a used EAB key usable again', async () => {
    const eab = { key_id: ID, directory: 'acme/', key: 'a'.repeat(44) };
    const register = async (): Promise<number> => {
      await engine.update('import/acme-eab', eab);
      const client = new AcmeClient(engine);
      return (await client.register({ externalAccountBinding: client.binding({ id: ID, key: eab.key }) })).status;
    };
    expect([await register(), await register()]).toEqual([201, 401]);
  });

  it('never replaces an account, and rejects invalid input', async () => {
    const account = { directory: 'acme/', jwk: new AcmeClient(engine).jwk };
    const send = (change: object) => engine.update(`import/acme-account/${ID}`, { ...account, ...change });
    await expect(send({ jwk: (await registeredIn(engine)).jwk })).rejects.toThrow('has the same key');
    await expect(send({ jwk: {} })).rejects.toThrow('expected a public key');
    await expect(send({ directory: 'other/' })).rejects.toThrow('directory: expected');
    await send({ status: 'revoked' });
    await expect(send({ status: 'valid' })).rejects.toThrow('already exists');
  });
});
