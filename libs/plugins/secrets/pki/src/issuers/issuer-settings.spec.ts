import { execFileSync } from 'node:child_process';
import { generateKeyPairSync } from 'node:crypto';
import { readCertificate } from '@coffer/x509';
import { EC, TestAuthority, csrOf, derOf } from './authority.fixture.ts';

let authority: TestAuthority;
beforeEach(async () => {
  authority = await TestAuthority.open();
});
afterEach(() => authority.engine.close());

const ask: TestAuthority['ask'] = (path, sent) => authority.ask(path, sent);

describe('settings of issuers', () => {
  it('have no algorithm for lists that the key cannot sign by', async () => {
    for (const name of ['nonsense', 'SHA256WithRSA'])
      await expect(ask('issuer/top', { revocation_signature_algorithm: name })).rejects.toThrow('such as ECDSAWith');
    await ask('issuer/top', { revocation_signature_algorithm: 'ecdsawithsha256' });
  });

  it('have no name that is the id of another', async () => {
    const { issuer_id, key_id } = await ask('root/generate/internal', { common_name: 'Next', ...EC });
    await expect(ask('issuer/top', { issuer_name: issuer_id })).rejects.toThrow('already in use');
    await expect(ask('key/default', { key_name: key_id })).rejects.toThrow('already in use');
  });

  it('let none sign lists whose certificate forbids that', async () => {
    const key = ['-newkey', 'ec', '-pkeyopt', 'ec_paramgen_curve:P-256', '-nodes', '-keyout', '-'];
    const args = ['req', '-x509', ...key, '-subj', '/CN=Other', '-addext', 'keyUsage=keyCertSign'];
    const pem_bundle = execFileSync('openssl', args, { encoding: 'utf8', stdio: ['ignore', 'pipe', 'ignore'] });
    const path = `issuer/${String((await ask('config/ca', { pem_bundle })).imported_issuers)}`;
    expect((await authority.engine.read(`${path}/crl/der`))?.raw?.status).toBe(204);
    expect((await ask(path, { issuer_name: 'other' })).usage).not.toContain('crl-signing');
    expect((await ask(path, { usage: 'crl-signing' })).usage).toBe('read-only');
    expect(authority.engine.warnings).toEqual([expect.stringContaining('lacks the key usage CRLSign')]);
  });

  it('let a request that is signed as it is say that it is no authority', async () => {
    const sent = { csr: csrOf('/CN=a.example'), ttl: '1h' };
    const says = async (more: Record<string, unknown>) =>
      readCertificate(derOf((await ask('sign-verbatim', { ...sent, ...more })).certificate)).extensions.has(
        '2.5.29.19',
      );
    expect([await says({}), await says({ basic_constraints_valid_for_non_ca: true })]).toEqual([false, true]);
  });

  it('make no new authority of a weak key, and take one key at a time', async () => {
    const pem = generateKeyPairSync('rsa', { modulusLength: 1024 }).privateKey.export({ format: 'pem', type: 'pkcs8' });
    await expect(ask('keys/import', { pem_bundle: [pem, authority.root.private_key].join('\n') })).rejects.toThrow(
      'single key',
    );
    await ask('keys/import', { pem_bundle: pem, key_name: 'weak' });
    for (const path of ['root/generate/existing', 'intermediate/generate/existing', 'intermediate/cross-sign'])
      await expect(ask(path, { key_ref: 'weak', common_name: 'Weak' })).rejects.toThrow('unsafe');
  });

  it('shorten no certificate to an end before its begin', async () => {
    await ask('issuer/top', { leaf_not_after_behavior: 'truncate' });
    await ask('roles/late', { allow_any_name: true, key_type: 'ec', not_after_bound: 'permit' });
    const times = { not_before: '2098-01-01T00:00:00Z', not_after: '2099-01-01T00:00:00Z' };
    await expect(ask('issue/late', { common_name: 'a.example', ...times })).rejects.toThrow(
      'before the issuer expires',
    );
  });

  it.each([
    ['excluded_dns_domains', '*.pay.example.com'],
    ['excluded_dns_domains', 'pay.example.com.'],
    ['permitted_dns_domains', 'a b'],
    ['permitted_email_addresses', 'a@@b'],
    ['excluded_email_addresses', '*@example.com'],
    ['permitted_uri_domains', 'https://x/'],
    ['uri_sans', '::'],
  ])('have no %s that clients misread: %s', async (field, text) => {
    const sent = { common_name: 'Next', [field]: text, ...EC };
    await expect(ask('root/generate/internal', sent)).rejects.toThrow(`${field}: expected`);
  });

  it.each([
    ['config/crl', { auto_rebuild: true, enable_delta: true, delta_rebuild_interval: '100h' }],
    ['config/urls', { crl_distribution_points: 'http://bücher.example/crl' }],
    ['config/cluster', { path: 'http://a.example/ü' }],
    ['config/acme', { max_ttl: 0 }],
    ['config/acme', { eab_policy: 'sometimes' }],
    ['config/acme', { allowed_internal_addresses: 'junk' }],
  ])('and of %s refuse %j as a mistake of the client', async (path, sent) => {
    await expect(ask(path, sent)).rejects.toMatchObject({ status: 400 });
  });
});
