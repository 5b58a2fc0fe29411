import { openEngine } from '@coffer/testing';
import { EC } from '../issuers/authority.fixture.ts';
import { PkiEngine } from '../pki.engine.ts';

const engine = await openEngine(new PkiEngine());
afterAll(() => engine.close());
const write = async (path: string, sent: Record<string, unknown>) => (await engine.update(path, sent))?.data ?? {};

await write('root/generate/internal', { common_name: 'Top', permitted_dns_domains: 'example.com', ...EC });
const { csr } = await write('intermediate/generate/internal', { common_name: 'Below', ...EC });
const { certificate } = await write('root/sign-intermediate', { csr, common_name: 'Below' });
const below = `issuer/${String((await write('intermediate/set-signed', { certificate })).imported_issuers)}`;
await write('roles/any', { allow_any_name: true, ttl: '1m', ...EC });

it.each(['issuer/default', below])(
  'an issuer signs only what its chain permits, unless that check is disabled (%#)',
  async (issuer) => {
    const issue = (name: string) => write(`${issuer}/issue/any`, { common_name: name });
    expect(await issue('a.example.com')).toHaveProperty('certificate');
    await expect(issue('a.example.org')).rejects.toThrow('outside the name constraints of the CA "Top"');
    await write(issuer, { disable_name_constraint_checks: true });
    expect(await issue('a.example.org')).toHaveProperty('certificate');
    await write(issuer, { disable_name_constraint_checks: false });
  },
);
