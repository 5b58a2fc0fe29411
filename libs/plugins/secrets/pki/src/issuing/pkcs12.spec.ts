import { execFileSync } from 'node:child_process';
import { X509Certificate, createPrivateKey } from 'node:crypto';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createSecureContext } from 'node:tls';
import { TestAuthority, csrOf } from '../issuers/authority.fixture.ts';

describe('format=pkcs12_bundle', () => {
  const folder = mkdtempSync(join(tmpdir(), 'coffer-pkcs12-'));
  const file = join(folder, 'bundle.p12');
  let authority: TestAuthority;
  beforeAll(async () => {
    authority = await TestAuthority.open();
    await authority.ask('roles/web', { allow_any_name: true, key_type: 'any', ttl: '1h' });
  });
  afterAll(() => rmSync(folder, { recursive: true }));

  const request = { common_name: 'web.test', format: 'pkcs12_bundle' };
  async function bundle(fields: object, path = 'issue/any') {
    const archive = Buffer.from((await authority.ask(path, { ...request, ...fields })).certificate ?? '', 'base64');
    writeFileSync(file, archive);
    return archive;
  }
  const run = (command: string, ...args: string[]) => execFileSync(command, args, { encoding: 'utf8', stdio: 'pipe' });
  const openssl = (password = 'changeit') =>
    run('openssl', 'pkcs12', '-in', file, '-nodes', '-passin', `pass:${password}`);
  const keytool = (...args: string[]) => run('keytool', ...args, '-keystore', file, '-storepass', 'changeit');
  const subjects = (text: string) => [...text.matchAll(/^subject=CN ?= ?(.*)/gm)].map(([, name]) => name);

  it.each(['rsa', 'ec', 'ed25519'])('gives OpenSSL the %s key and its chain', async (type) => {
    const archive = await bundle({ key_type: type, pkcs12_password: ' 0 "p$w" ' }, 'issue/web');
    const pem = openssl(' 0 "p$w" ');
    const key = createPrivateKey(pem);
    expect(subjects(pem)).toEqual(['web.test', 'Top']);
    expect(new X509Certificate(pem).checkPrivateKey(key)).toBe(true);
    expect(archive.includes(key.export({ type: 'pkcs8', format: 'der' }))).toBe(false);
    expect(() => openssl('wrong')).toThrow(/Mac verify error/);
  });

  it('is a Java keystore', async () => {
    await bundle({});
    expect(keytool('-list', '-rfc')).toMatch(/PrivateKeyEntry\nCertificate chain length: 2/);
    expect(keytool('-certreq', '-alias', '1')).toContain('CERTIFICATE REQUEST');
  }, 120_000);

  it.each(['sign/any', 'sign-verbatim'])(
    'is a Java truststore at %s',
    async (path) => {
      await bundle({ csr: csrOf('/CN=web.test'), ttl: '1h' }, path);
      expect(openssl()).not.toContain('PRIVATE KEY');
      expect(keytool('-list').match(/trustedCertEntry/g)).toHaveLength(2);
    },
    120_000,
  );

  it('honours remove_roots_from_chain', async () => {
    await bundle({ remove_roots_from_chain: true });
    expect(subjects(openssl())).toEqual(['web.test']);
  });

  it("uses PBMAC1 for modern2026, which Node's OpenSSL verifies", async () => {
    const pfx = await bundle({ pkcs12_encoder: 'modern2026' });
    expect(run('openssl', 'asn1parse', '-inform', 'der', '-in', file)).toContain('PBMAC1');
    expect(() => createSecureContext({ pfx, passphrase: 'changeit' })).not.toThrow();
    expect(() => createSecureContext({ pfx, passphrase: 'wrong' })).toThrow(/mac verify failure/);
  });

  it.each([
    ['pkcs12_password', ''],
    ['pkcs12_password', 'pässword'],
    ['pkcs12_encoder', 'legacy'],
  ])('rejects %s=%s', async (name, value) => {
    await expect(bundle({ [name]: value })).rejects.toThrow(`${name}: expected`);
  });

  it('warns that a password does not protect other formats', async () => {
    await authority.engine.update('issue/any', { ...request, format: 'pem', pkcs12_password: 'pw' });
    expect(authority.engine.warnings.join()).toContain('no effect without format=pkcs12_bundle');
  });
});
