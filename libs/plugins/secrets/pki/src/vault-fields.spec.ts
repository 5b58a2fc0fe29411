import { execFileSync } from 'node:child_process';
import { readCertificate } from '@coffer/x509';
import { EC, TestAuthority, csrOf, derOf } from './issuers/authority.fixture.ts';
import { serialText } from './pki.ts';
import { roles } from './issuing/role.ts';
import type { Role } from './issuing/role.ts';

let authority: TestAuthority;
beforeEach(async () => {
  authority = await TestAuthority.open();
});
afterEach(() => authority.engine.close());

const warnings = (): string => String(authority.engine.warnings);
const subjectOf = async (path: string, sent: Readonly<Record<string, unknown>>) =>
  readCertificate(derOf((await authority.ask(path, sent)).certificate)).subject;

describe('serial_number_source', () => {
  const csr = csrOf('/CN=a.example/serialNumber=77');

  it("keeps the CSR's serial number out of the subject if it is json", async () => {
    await authority.ask('roles/r', {
      allow_any_name: true,
      ttl: '1h',
      allowed_serial_numbers: '*',
      ...EC,
      serial_number_source: 'json',
    });
    expect((await subjectOf('sign/r', { csr })).serialNumber).toBe('');
    expect((await subjectOf('sign/r', { csr, serial_number: '9' })).serialNumber).toBe('9');
  });

  it('is json-csr in a role that was stored without it', async () => {
    await authority.ask('roles/r', { allow_any_name: true, ttl: '1h', allowed_serial_numbers: '*', ...EC });
    await authority.engine.mount.transact(async (view) =>
      roles.put(view, 'r', { ...(await roles.get(view, 'r')), serial_number_source: undefined } as unknown as Role),
    );
    expect((await subjectOf('sign/r', { csr })).serialNumber).toBe('77');
    expect((await authority.engine.ask('patch', 'roles/r', { ttl: '2h' }))?.data?.serial_number_source).toBe(
      'json-csr',
    );
  });
});

it('lets issuer_ref in the body select the issuer only where no role does', async () => {
  const other = await authority.ask('root/generate/internal', { common_name: 'Other', issuer_name: 'other', ...EC });
  const sent = { csr: csrOf('/CN=a.example'), issuer_ref: 'other', ttl: '1h' };
  const signed = await authority.ask('sign-verbatim', sent);
  expect(signed.issuing_ca).toBe(other.certificate);
  const keyId = serialText(readCertificate(derOf(other.certificate)).subjectKeyId ?? new Uint8Array());
  expect(signed.authority_key_id).toBe(keyId);
  expect((await authority.engine.read(`cert/${String(signed.serial_number)}`))?.data?.authority_key_id).toBe(keyId);
  for (const path of ['sign/any', 'sign-verbatim/any']) {
    expect((await authority.ask(path, sent)).issuing_ca).toBe(authority.root.certificate);
    expect(warnings()).toContain('issuer_ref has no effect');
  }
});

it('warns of names in the request that the CSR overrides', async () => {
  const sent = { csr: csrOf('/CN=a.example'), common_name: 'b.example', ip_sans: '10.0.0.1', ttl: '1h' };
  for (const path of ['sign/any', 'sign-verbatim']) {
    expect((await subjectOf(path, sent)).commonName).toBe('a.example');
    expect(warnings()).toMatch(/common_name"? has no effect.*ip_sans"? has no effect/);
  }
});

it('writes key_usage into the CSR of an intermediate, and warns of what a CSR cannot hold', async () => {
  const sent = { common_name: 'Below', key_usage: 'certsign,Typo', max_path_length: 1, ...EC };
  const { csr } = await authority.ask('intermediate/generate/internal', sent);
  const text = execFileSync('openssl', ['req', '-noout', '-text'], { input: csr, encoding: 'utf8' });
  expect(text).toMatch(/Key Usage: critical\s+Certificate Sign\n/);
  expect(warnings()).toMatch(/"max_path_length" has no effect.*"Typo" is not a key usage/);
});

it('writes a URI constraint with a scheme as it is, and warns that it matches nothing', async () => {
  const sent = { common_name: 'Bound', permitted_uri_domains: 'https://a.test', ...EC };
  expect(derOf((await authority.ask('root/generate/internal', sent)).certificate).includes('https://a.test')).toBe(
    true,
  );
  expect(warnings()).toContain('matches no URI');
});

it('lets no intermediate outlive an issuer with always_enforce_err', async () => {
  await authority.wait(3_600_000);
  const sent = { csr: csrOf('/CN=Below') };
  expect(await authority.ask('root/sign-intermediate', sent)).toHaveProperty('certificate');
  await authority.ask('issuer/top', { leaf_not_after_behavior: 'always_enforce_err' });
  await expect(authority.ask('root/sign-intermediate', sent)).rejects.toThrow('beyond the expiration of the CA');
});

it('keeps CA:FALSE of a CSR that is signed verbatim, and rejects CA:TRUE', async () => {
  const signed = async (constraints: string) => {
    const csr = csrOf('/CN=a.example', `basicConstraints=${constraints}`);
    const { certificate } = await authority.ask('sign-verbatim', { csr, ttl: '1h' });
    const { isCa, extensions } = readCertificate(derOf(certificate));
    return [isCa, extensions.has('2.5.29.19'), warnings().includes('basic constraints')];
  };
  expect(await signed('CA:false')).toEqual([false, true, false]);
  await expect(signed('CA:true')).rejects.toThrow('use root/sign-intermediate');
});

it('takes a URL with a space in its path, but not in its host', async () => {
  const urls = { crl_distribution_points: ['http://pki.example.com/Root CA.crl'] };
  expect(await authority.ask('config/urls', urls)).toMatchObject(urls);
  await expect(authority.ask('config/urls', { ocsp_servers: 'http://pki example/ocsp' })).rejects.toThrow(
    'invalid URL',
  );
});

it('reads back the settings of Vault Enterprise', async () => {
  await authority.ask('issuer/top', { issuer_name: 'top', disable_name_checks: true });
  await authority.ask('config/crl', { unified_crl: true });
  const read = async (path: string) => (await authority.engine.read(path))?.data;
  expect(await read('issuer/top')).toMatchObject({ disable_name_checks: true, disable_path_length_checks: false });
  expect(await read('config/crl')).toMatchObject({ unified_crl: true, cross_cluster_revocation: false });
  expect(await read('config/est')).toMatchObject({ last_updated: '0001-01-01T00:00:00Z' });
});
