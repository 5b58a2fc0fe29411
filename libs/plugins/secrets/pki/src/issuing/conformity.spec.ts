import { execFileSync } from 'node:child_process';
import { openEngine } from '@coffer/testing';
import { EC, csrOf } from '../issuers/authority.fixture.ts';
import { PkiEngine } from '../pki.engine.ts';
import { ANY_ROLE, roles } from './role.ts';

const engine = await openEngine(new PkiEngine());
afterAll(() => engine.close());
await engine.update('root/generate/internal', { common_name: 'Top', ...EC });

const ROLE = { allow_any_name: true, enforce_hostnames: false, key_type: 'ec', key_bits: 256, ttl: 60 };
const csr = csrOf('/CN=a.test');
await engine.update('roles/any', { ...ROLE, allowed_other_sans: '*', allowed_serial_numbers: '*' });

const printed = (certificate: unknown): string =>
  execFileSync('openssl', ['x509', '-noout', '-text'], { input: String(certificate), encoding: 'utf8' });

async function warningsOf(path: string, sent: Record<string, unknown>): Promise<string> {
  const response = await engine.update(path, sent);
  return [...engine.warnings, ...(response?.warnings ?? [])].join('\n');
}

const listWith = (...ids: readonly string[]) => ({
  crl_number: 1,
  extensions: ids.map((id) => ({ id, value: 'BQA=' })),
});

describe('an OID whose second number is too large', () => {
  it.each([
    ['roles/new', { policy_identifiers: '1.50.3' }],
    ['roles/new', { policy_identifiers: '[{"oid":"1.50.3","notice":"a"}]' }],
    ['roles/new', { ext_key_usage_oids: '1.50.3' }],
    ['roles/new', { allowed_other_sans: '1.50.3;UTF8:*' }],
    ['issue/any', { common_name: 'a.test', other_sans: '1.50.3;UTF8:a' }],
    ['sign-verbatim', { csr, ext_key_usage_oids: '1.50.3' }],
    ['sign-verbatim', { csr, other_sans: '1.50.3;UTF8:a' }],
    ['root/generate/internal', { common_name: 'Other', ...EC, other_sans: '1.50.3;UTF8:a' }],
    ['root/sign-intermediate', { csr, common_name: 'Other', ext_key_usage_oids: '1.50.3' }],
    ['intermediate/generate/internal', { common_name: 'Other', ...EC, other_sans: '1.50.3;UTF8:a' }],
    ['issuer/default/sign-revocation-list', listWith('1.50.3')],
  ])('is rejected by %s (%#)', async (path, sent) => {
    await expect(engine.update(path, sent)).rejects.toThrow(/1\.50\.3.*would be written as 2\.10\.3/);
  });

  it('is told from the largest valid ones', async () => {
    await engine.update('roles/edge', { ...ROLE, policy_identifiers: '0.39.1,1.39.1,2.999.1' });
    const response = await engine.update('sign/edge', { csr });
    expect(printed(response?.data?.certificate).match(/(?<=Policy: ).*/g)).toEqual(['0.39.1', '1.39.1', '2.999.1']);
    await expect(engine.update('roles/edge', { ...ROLE, policy_identifiers: '0.40' })).rejects.toThrow('1.0');
  });

  it.each([
    ['policy_identifiers', '1.50.3'],
    ['policy_identifiers', '{"oid":"1.50.3","notice":"a"}'],
    ['ext_key_usage_oids', '1.50.3'],
  ])('keeps a stored role from issuing until its %s is corrected (%#)', async (field, stored) => {
    await engine.mount.transact((view) => roles.put(view, 'old', { ...ANY_ROLE, ...ROLE, [field]: [stored] }));
    const before = await engine.list('certs');
    const error = new RegExp(`the role's ${field}: 1\\.50\\.3.*2\\.10\\.3.*Patch the role`);
    await expect(engine.update('sign/old', { csr })).rejects.toThrow(error);
    await expect(engine.update('issue/old', { common_name: 'a.test' })).rejects.toThrow(error);
    expect(await engine.list('certs')).toEqual(before);
    await expect(engine.patch('roles/old', { ttl: 30 })).rejects.toThrow(`${field}: 1.50.3`);
    await engine.patch('roles/old', { [field]: '2.10.3' });
    const response = await engine.update('sign/old', { csr });
    expect(printed(response?.data?.certificate)).toContain('2.10.3');
  });

  it('allows no other SAN in a stored role, whose requests without one are signed', async () => {
    const role = { ...ANY_ROLE, ...ROLE, allowed_other_sans: ['1.50.4;UTF8:*'] };
    await engine.mount.transact((view) => roles.put(view, 'old', role));
    await expect(engine.update('sign/old', { csr, other_sans: '2.10.4;UTF8:a' })).rejects.toThrow(
      "the role's allowed_other_sans: 1.50.4",
    );
    expect((await engine.update('sign/old', { csr }))?.data?.certificate).toBeDefined();
  });
});

it('sees a reserved or repeated extension of a CRL behind leading zeros', async () => {
  const path = 'issuer/default/sign-revocation-list';
  await expect(engine.update(path, listWith('2.5.29.020'))).rejects.toThrow('reserved');
  await expect(engine.update(path, listWith('1.2.3', '1.2.03'))).rejects.toThrow('duplicate');
});

describe('a text that RFC 5280 does not allow', () => {
  const notice = (length: number): string => JSON.stringify([{ oid: '1.2.3', notice: '𝄞'.repeat(length) }]);

  it.each([
    ['roles/new', { country: 'Österreich' }, /country.*two-letter/],
    ['roles/new', { country: 'ÖS' }, /country.*two-letter/],
    ['roles/new', { organization: 'a'.repeat(65) }, /organization.*64/],
    ['roles/new', { ou: 'a'.repeat(65) }, /ou.*64/],
    ['roles/new', { locality: 'a'.repeat(129) }, /locality.*128/],
    ['roles/new', { province: 'a'.repeat(129) }, /province.*128/],
    ['roles/new', { policy_identifiers: notice(201) }, /notice.*200/],
    ['issue/any', { common_name: 'a '.repeat(32) + 'a' }, /common_name.*64/],
    ['sign/any', { csr, serial_number: 'a_b' }, /serial_number.*PrintableString/],
    ['root/generate/internal', { common_name: 'Other', ...EC, country: 'United States' }, /country/],
    ['root/sign-intermediate', { csr, common_name: 'Other', country: 'United States' }, /country/],
    ['intermediate/generate/internal', { common_name: 'a'.repeat(65), ...EC }, /common_name.*64/],
  ])('is accepted by %s with a warning (%#)', async (path, sent, expected) => {
    expect(await warningsOf(path, sent)).toMatch(expected);
  });

  it('is written as it was sent, and OpenSSL reads it', async () => {
    await engine.update('roles/named', { ...ROLE, country: 'United States' });
    expect(printed((await engine.update('sign/named', { csr }))?.data?.certificate)).toMatch(/C ?= ?United States/);
  });

  it('is measured in characters', async () => {
    const longest = { country: 'AT', organization: '𝄞'.repeat(64), policy_identifiers: notice(200) };
    expect(await warningsOf('roles/new', longest)).toBe('');
  });
});
