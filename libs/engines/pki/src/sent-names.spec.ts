import { openEngine } from '@coffer/testing';
import { TestAuthority, csrOf } from './authority.fixture.ts';
import { PkiEngine } from './pki.engine.ts';

const EC = { key_type: 'ec' };

async function issuing(role: Readonly<Record<string, unknown>>) {
  const engine = await openEngine(new PkiEngine());
  await engine.update('root/generate/internal', { common_name: 'Top', ...EC });
  await engine.update('roles/r', {
    allowed_domains: 'example.com',
    allow_subdomains: true,
    allow_bare_domains: true,
    require_cn: false,
    ttl: '1h',
    ...EC,
    ...role,
  });
  return (sent: Readonly<Record<string, unknown>>) => engine.update('issue/r', sent);
}

describe('the names in a certificate', () => {
  it('may be none where the role needs none, and the answer warns of it', async () => {
    const { engine } = await TestAuthority.open();
    await engine.update('roles/any', { require_cn: false, ttl: '1h', ...EC });
    const warningsOf = (path: string, sent: Record<string, unknown>) =>
      engine.update(path, { ttl: '1h', ...sent }).then(() => String(engine.warnings));
    expect(await warningsOf('issue/any', {})).toContain('names nobody');
    expect(await warningsOf('sign-verbatim', { csr: csrOf('/') })).toContain('names nobody');
    expect(await warningsOf('issue/any', { ip_sans: '10.0.0.1' })).toBe('');
    expect(await warningsOf('sign-verbatim', { csr: csrOf('/', 'subjectAltName=DNS:a.example') })).toBe('');
    await engine.close();
  });

  it('are those that the role judged, and no others whose letters have the same last byte', async () => {
    const issue = await issuing({ enforce_hostnames: false, allow_wildcard_certificates: false });
    await expect(issue({ alt_names: '*.example.com' })).rejects.toThrow('not allowed by this role');
    // The last byte of U+012A is that of a star.
    await expect(issue({ alt_names: '\u012a.example.com' })).rejects.toThrow('expected ASCII');
    expect(await issue({ alt_names: 'a b.example.com' })).toBeDefined();
  });

  it('end nowhere before the domain that the role allows', async () => {
    const issue = await issuing({});
    expect(await issue({ alt_names: 'ann@example.com' })).toBeDefined();
    await expect(issue({ alt_names: 'ceo@bank.com@example.com' })).rejects.toThrow('not allowed by this role');
    await expect(issue({ alt_names: 'ceo\0@example.com' })).rejects.toThrow('not allowed by this role');
    await expect(issue({ alt_names: 'ceo\u0100@example.com' })).rejects.toThrow('expected ASCII');
  });

  it('are written in ASCII where they limit an authority, too', async () => {
    const engine = await openEngine(new PkiEngine());
    const sent = { common_name: 'Top', permitted_dns_domains: '\u0161.example.com', ...EC };
    await expect(engine.update('root/generate/internal', sent)).rejects.toThrow('expected ASCII');
  });
});
