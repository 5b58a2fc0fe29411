import { execFileSync } from 'node:child_process';
import { EC, TestAuthority } from '../issuers/authority.fixture.ts';

let authority: TestAuthority;
beforeEach(async () => {
  authority = await TestAuthority.open();
});
afterEach(() => authority.engine.close());

const ask: TestAuthority['ask'] = (path, sent) => authority.ask(path, sent);

/** What OpenSSL reads in a certificate by such a role. */
async function issued(role: Record<string, unknown>, sent: Record<string, unknown> = {}): Promise<string> {
  await ask('roles/r', { allow_any_name: true, ttl: '1h', ...EC, ...role });
  const { certificate: input } = await ask('issue/r', { common_name: 'a.example', ...sent });
  return execFileSync('openssl', ['x509', '-noout', '-text'], { input, encoding: 'utf8' });
}

describe('requests as Terraform and templates make them', () => {
  it('leave an issuer without addresses of its own those of the mount', async () => {
    await ask('config/urls', { crl_distribution_points: 'http://ca.example/crl' });
    await ask('issuer/top', { issuing_certificates: [], crl_distribution_points: [], ocsp_servers: [] });
    expect(await issued({})).toContain('http://ca.example/crl');
  });

  it('may have an empty issuer_ref, and a comma too many', async () => {
    expect(await issued({ issuer_ref: '' }, { alt_names: ',b.example,' })).toMatch(/DNS:a.example, DNS:b.example\n/);
  });

  const POLICY = { oid: '1.2.3.4', cps: 'https://ca.example/cps', notice: 'One, two' };

  it.each([JSON.stringify([POLICY]), [JSON.stringify(POLICY)]].map((each) => [each]))(
    'name policies as %j',
    async (sent) => {
      expect(await issued({ policy_identifiers: sent })).toMatch(
        /Policy: 1.2.3.4\s+CPS: https:\/\/ca.example\/cps\s+User Notice:\s+Explicit Text: One, two/,
      );
      await expect(ask('roles/r', { policy_identifiers: '[{"oid":"1.2.3","cps":1}]' })).rejects.toThrow('cps must be');
    },
  );

  it('choose the hash of an RSA issuer, whatever key the role is for', async () => {
    await ask('root/generate/internal', { common_name: 'By RSA', issuer_name: 'rsa' });
    expect(await issued({ issuer_ref: 'rsa', signature_bits: 384 })).toContain('sha384WithRSA');
  });

  it('keep the buffer for revoked certificates that was set by itself', async () => {
    expect(await ask('config/auto-tidy', { safety_buffer: 60 })).toMatchObject({ revoked_safety_buffer: 60 });
    await ask('config/auto-tidy', { revoked_safety_buffer: 9000 });
    expect(await ask('config/auto-tidy', { safety_buffer: 30 })).toMatchObject({ revoked_safety_buffer: 9000 });
  });
});
