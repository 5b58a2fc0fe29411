import { execFileSync } from 'node:child_process';
import { X509Certificate } from 'node:crypto';
import { readCertificate } from '@coffer/x509';
import { EC, TestAuthority, csrOf, derOf } from '../issuers/authority.fixture.ts';

let authority: TestAuthority;
beforeEach(async () => {
  authority = await TestAuthority.open();
});
afterEach(() => authority.engine.close());

const ask: TestAuthority['ask'] = (path, sent) => authority.ask(path, sent);

const UPN = '1.3.6.1.4.1.311.20.2.3';

/** The names of the certificate that a role for `example.com` gives. */
async function namesBy(path: 'sign' | 'issue', sent: object, role: object = {}): Promise<string | undefined> {
  await ask('roles/r', { allowed_domains: 'example.com', allow_subdomains: true, ttl: '1h', ...EC, ...role });
  return new X509Certificate((await ask(`${path}/r`, { ...sent })).certificate ?? '').subjectAltName;
}
const signed = (names: string, role?: object) =>
  namesBy('sign', { csr: csrOf('/CN=a.example.com', `subjectAltName=${names}`) }, role);

describe('a role', () => {
  it.each([
    ['a mail address as a host', 'DNS:bank.com/@a.example.com', 'not allowed by this role'],
    ['a host as a mail address', 'email:b.example.com', 'not allowed by this role'],
    ['an address of five bytes', 'DER:300787050a00000101', 'expected 4 or 16 bytes'],
    ['a name of another kind', `otherName:${UPN};UTF8:admin@example.com`, `other SAN OID ${UPN} not allowed`],
  ])('refuses %s in a request', async (_, names, error) => {
    await expect(signed(names)).rejects.toThrow(error);
  });

  it('refuses a common name that ends early for programs in C', async () => {
    const sent = { common_name: 'bank.com\0@a.example.com', exclude_cn_from_sans: true };
    await expect(namesBy('issue', sent)).rejects.toThrow('not allowed by this role');
  });

  it('for time stamps alone gives certificates that OpenSSL takes for that purpose', async () => {
    const usages = { server_flag: false, client_flag: false, key_usage: 'DigitalSignature' };
    await ask('roles/stamps', { allow_any_name: true, ttl: '1h', ext_key_usage: 'TimeStamping', ...usages, ...EC });
    const { certificate: input } = await ask('issue/stamps', { common_name: 'time.example.com' });
    const purposes = execFileSync('openssl', ['x509', '-noout', '-purpose'], { input, encoding: 'utf8' });
    expect(purposes).toContain('Time Stamp signing : Yes');
  });

  it('takes over names of other kinds that it allows', async () => {
    const role = { allowed_other_sans: `${UPN};UTF8:*@example.com` };
    expect(await signed(`otherName:${UPN};UTF8:ann@example.com`, role)).toContain('UPN:ann@example.com');
    await expect(signed(`otherName:${UPN};UTF8:ann@bank.com`, role)).rejects.toThrow('not allowed for OID');
  });

  it('takes the mail address in the subject of a request for no name', async () => {
    for (const domain of ['elsewhere.org', 'b.example.com']) {
      const csr = csrOf(`/CN=a.example.com/emailAddress=ops@${domain}`);
      expect(await namesBy('sign', { csr })).toBe('DNS:a.example.com');
    }
  });

  it('allows single mail addresses, and judges all of one by a pattern', async () => {
    const mail = (common_name: string, allowed_domains: string) =>
      namesBy('issue', { common_name }, { allowed_domains, allow_bare_domains: true, allow_glob_domains: true });
    expect(await mail('ann@example.com', 'ann@example.com')).toBe('email:ann@example.com');
    expect(await mail('ann@example.com', 'a*@example.com')).toBe('email:ann@example.com');
    for (const allowed of ['ann@example.com', 'a*@example.com', 'ex*.com'])
      await expect(mail('bob@example.com', allowed)).rejects.toThrow('not allowed by this role');
  });
});

describe('a request that is signed as it is', () => {
  const asked = ['extendedKeyUsage=codeSigning', 'keyUsage=digitalSignature', '1.2.3.4=ASN1:UTF8String:ours'];

  it('keeps its extensions', async () => {
    const csr = csrOf('/CN=a', ...asked, 'subjectKeyIdentifier=hash');
    const made = readCertificate(derOf((await ask('sign-verbatim', { csr, ttl: '1h' })).certificate));
    expect(made).toMatchObject({ isCa: false, extendedUsages: ['1.3.6.1.5.5.7.3.3'] });
    expect(made.extensions.has('1.2.3.4')).toBe(true);
  });

  it('is refused with an extension that nobody can read', async () => {
    const csr = csrOf('/CN=a', 'keyUsage=DER:30ff');
    await expect(ask('sign-verbatim', { csr, ttl: '1h' })).rejects.toThrow('csr: failed to parse extensions');
    await expect(
      ask('root/sign-intermediate', { csr: csrOf('/CN=a', 'nameConstraints=DER:3000'), use_csr_values: true }),
    ).rejects.toThrow('csr: failed to parse extensions');
  });

  it('keeps the limits that an authority asks for', async () => {
    const csr = csrOf('/CN=Between', 'nameConstraints=critical,excluded;DNS:bank.com', 'keyUsage=digitalSignature');
    const { certificate } = await ask('root/sign-intermediate', { csr, use_csr_values: true });
    expect(readCertificate(derOf(certificate))).toMatchObject({
      mayCertify: true,
      nameConstraints: { excluded: { dnsNames: ['bank.com'] } },
    });
  });

  it('does not take the place of the limits that the signer sets', async () => {
    const csr = csrOf('/CN=Between', 'nameConstraints=permitted;DNS:com', 'extendedKeyUsage=codeSigning');
    const limits = { permitted_dns_domains: 'example.com', ext_key_usage: 'ServerAuth' };
    const { certificate } = await ask('root/sign-intermediate', { csr, use_csr_values: true, ...limits });
    expect(readCertificate(derOf(certificate))).toMatchObject({
      extendedUsages: ['1.3.6.1.5.5.7.3.1'],
      nameConstraints: { permitted: { dnsNames: ['example.com'] } },
    });
  });

  const inHours = (hours: number): string => new Date(authority.engine.clock.nowMs() + hours * 3_600_000).toISOString();

  it.each(['issue', 'sign', 'sign-verbatim'].flatMap((path) => [`${path}/r`, `issuer/default/${path}/r`]))(
    'ends within the max_ttl of its role at %s',
    async (path) => {
      await ask('roles/r', { max_ttl: '1h', allow_any_name: true, key_type: 'any' });
      const key = path.includes('issue/') ? { common_name: 'a', key_type: 'ec' } : { csr: csrOf('/CN=a') };
      await expect(ask(path, { ...key, not_after: inHours(24) })).rejects.toThrow("the role's max_ttl");
    },
  );

  it("ends within the mount's maximum without a role", async () => {
    const sent = { csr: csrOf('/CN=a'), not_after: inHours(24 * 365) };
    await expect(ask('sign-verbatim', sent)).rejects.toThrow("the mount's max_lease_ttl");
  });

  it("ends no later than its role's own not_after", async () => {
    await ask('roles/r', { not_after: inHours(2) });
    const csr = csrOf('/CN=a');
    const endOf = async (sent: object) => (await ask('sign-verbatim/r', { csr, ...sent })).expiration;
    expect(await endOf({ ttl: '24h' })).toBe(Math.floor(Date.parse(inHours(2)) / 1000));
    expect(await endOf({ ttl: '1h' })).toBe(Math.floor(Date.parse(inHours(1)) / 1000));
    await expect(endOf({ not_after: inHours(3) })).rejects.toThrow('this role allows');
  });
});

describe('an authority', () => {
  it('is limited by all kinds of names', async () => {
    const { certificate } = await ask('root/sign-intermediate', {
      csr: csrOf('/CN=Between'),
      excluded_dns_domains: 'bank.com',
      permitted_ip_ranges: '10.1.2.3/12,fd00::/8',
      excluded_email_addresses: 'ceo@example.com',
      permitted_uri_domains: '.example.com',
    });
    const { permitted, excluded } = readCertificate(derOf(certificate)).nameConstraints ?? {};
    expect(excluded).toMatchObject({ dnsNames: ['bank.com'], emails: ['ceo@example.com'] });
    expect(permitted).toMatchObject({ dnsNames: [], uris: ['.example.com'] });
    expect(permitted?.addresses.map((range) => Buffer.from(range).toString('hex'))).toEqual([
      '0a000000fff00000',
      'fd'.padEnd(32, '0') + 'ff'.padEnd(32, '0'),
    ]);
    const sent = { common_name: 'Top', excluded_ip_ranges: '10.0.0.0/33', ...EC };
    await expect(ask('root/generate/internal', sent)).rejects.toThrow('excluded_ip_ranges: expected');
  });
});
