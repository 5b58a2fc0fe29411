import { X509Certificate } from 'node:crypto';
import { readCertificate } from '@coffer/x509';
import { EC, TestAuthority, csrOf, derOf } from './authority.fixture.ts';

let authority: TestAuthority;
beforeEach(async () => {
  authority = await TestAuthority.open();
});
afterEach(() => authority.engine.close());

const ask: TestAuthority['ask'] = (path, sent) => authority.ask(path, sent);

describe('another issuer', () => {
  it('is made and imported where the addresses of the mount have {{issuer_id}}', async () => {
    await ask('config/cluster', { path: 'http://ca.example/v1/pki' });
    const crl_distribution_points = '{{cluster_path}}/issuer/{{issuer_id}}/crl/der';
    await ask('config/urls', { crl_distribution_points, enable_templating: true });
    await ask('root/rotate/internal', { common_name: 'Next', ...EC });
    expect(authority.engine.warnings.join()).toContain('issuer_id template unsuitable for root');
    const { csr } = await ask('intermediate/generate/internal', { common_name: 'Between', ...EC });
    const { certificate } = await ask('root/sign-intermediate', { csr });
    expect((await ask('intermediate/set-signed', { certificate })).imported_issuers).toHaveLength(1);
  });

  it.each(['keys/import', 'issuers/import/bundle'])('gets its key by %s after its certificate', async (path) => {
    await authority.engine.delete('root');
    await ask('issuers/import/cert', { pem_bundle: authority.root.certificate });
    await ask(path, { pem_bundle: authority.root.private_key });
    expect(await ask('issue/any', { common_name: 'a.example' })).toMatchObject({
      issuing_ca: authority.root.certificate,
    });
    expect(await authority.listed()).toEqual([]);
  });

  it('stands no deeper than its signer allows', async () => {
    const csr = csrOf('/CN=Between');
    for (const max_path_length of [0, 2])
      await ask('root/generate/internal', {
        common_name: 'Low',
        issuer_name: `of-${String(max_path_length)}`,
        max_path_length,
        ...EC,
      });
    await expect(ask('issuer/of-0/sign-intermediate', { csr })).rejects.toThrow('max path length of zero');
    const { certificate } = await ask('issuer/of-2/sign-intermediate', { csr });
    expect(readCertificate(derOf(certificate)).pathLength).toBe(1);
  });

  it('has a chain by hand that begins with itself, and lasts when others are renamed or removed', async () => {
    const next = await ask('root/generate/internal', { common_name: 'Next', issuer_name: 'next', ...EC });
    const { engine, root } = authority;
    await expect(engine.patch('issuer/top', { manual_chain: 'next' })).rejects.toThrow('self-reference');
    await engine.patch('issuer/top', { manual_chain: 'self,next' });
    const chain = async () => (await ask('issue/any', { common_name: 'a.example' })).ca_chain;
    await engine.patch('issuer/next', { issuer_name: 'other' });
    expect(await chain()).toEqual([root.certificate, next.certificate]);
    await engine.delete('issuer/other');
    expect(await chain()).toEqual([root.certificate]);
  });
});

describe('an issuer that has ended', () => {
  it('gives out no certificates that have ended with it', async () => {
    await ask('root/generate/internal', { common_name: 'Short', issuer_name: 'short', ttl: '2m', ...EC });
    await authority.engine.patch('issuer/short', { leaf_not_after_behavior: 'truncate' });
    const issue = () => ask('issuer/short/issue/any', { common_name: 'a.example' });
    const { validToDate } = new X509Certificate((await issue()).certificate ?? '');
    expect(validToDate.getTime()).toBeLessThanOrEqual(authority.engine.clock.nowMs() + 120_000);
    await authority.wait(121_000);
    await expect(issue()).rejects.toThrow('is in the past');
  });
});
