import { AcmeClient, errorOf, openAcme } from './acme-client.fixture.ts';

const engine = await openAcme();

describe('a new account', () => {
  it('is refused for a key without an exponent', async () => {
    const jwk = { kty: 'RSA', n: Buffer.alloc(256, 0xff).toString('base64url'), e: '' };
    expect(errorOf(await new AcmeClient(engine).post('acme/new-account', {}, { jwk }))).toEqual([400, 'badPublicKey']);
  });

  it('is refused for a binding whose algorithm is a member of all objects', async () => {
    const client = new AcmeClient(engine);
    const binding = client.binding((await engine.update('acme/new-eab'))?.data ?? {});
    const header = Buffer.from(String(binding.protected), 'base64url').toString().replace('HS256', '__proto__');
    const externalAccountBinding = { ...binding, protected: Buffer.from(header).toString('base64url') };
    expect(errorOf(await client.register({ externalAccountBinding }))).toEqual([400, 'malformed']);
  });
});
