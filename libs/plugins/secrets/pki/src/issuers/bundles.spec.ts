import { loopIterationsDuring, openEngine } from '@coffer/testing';
import type { OpenEngine } from '@coffer/testing';
import { pemOf } from '@coffer/x509';
import { TestAuthority, derOf } from './authority.fixture.ts';
import { PkiEngine } from '../pki.engine.ts';

describe('a bundle to import', () => {
  let [certificate, key] = ['', ''];
  let engine: OpenEngine;
  beforeAll(async () => {
    const other = await TestAuthority.open();
    [certificate = '', key = ''] = [other.root.certificate, other.root.private_key];
    await other.engine.close();
  });
  beforeEach(async () => {
    engine = await openEngine(new PkiEngine());
  });
  afterEach(() => engine.close());
  const take = (bundle: string) => engine.update('issuers/import/bundle', { pem_bundle: bundle });

  it.each([
    ['is cut', () => `${key}\n${certificate.slice(0, -40)}`, 'error when parsing block 2'],
    ['lacks its first line', () => `${certificate.slice(20)}\n${key}`, 'error when parsing block 1'],
    ['has a foreign character', () => `${key}\n${certificate.replace('MII', 'M!I')}`, 'error when parsing block 2'],
    ['is no PEM', () => 'words '.repeat(20), 'expected a certificate or a key'],
    ['has a block of another kind', () => `${certificate}\n${pemOf('PKCS7', 'AAAA')}`, 'got PKCS7'],
  ])('is refused whole if it %s', async (_, bundle, words) => {
    await expect(take(bundle())).rejects.toThrow(new RegExp(`^pem_bundle: .*${words}`));
    await expect(engine.read('issuer/default')).rejects.toThrow();
  });

  it('may have text, parameters of a curve and lists between its blocks, as OpenSSL writes them', async () => {
    const between = ['subject=CN=Top', pemOf('EC PARAMETERS', 'BggqhkjOPQMBBw=='), pemOf('X509 CRL', 'AAAA')];
    const answer = await take([key, ...between, certificate].join('\r\n'));
    expect(answer?.data).toMatchObject({ imported_keys: [expect.any(String)], imported_issuers: [expect.any(String)] });
    expect(String(engine.warnings)).not.toContain('signature');
  });

  it('yields to the event loop while it parses the issuers that the mount has', async () => {
    const der = derOf(certificate);
    const variant = (_: unknown, byte: number) =>
      pemOf('CERTIFICATE', der.fill(byte, der.length - 1).toString('base64'));
    await take(Array.from({ length: 60 }, variant).join('\n'));
    expect(await loopIterationsDuring(() => take(certificate))).toBeGreaterThan(8);
  });

  it('brings a warning where the signature of a root fails', async () => {
    const der = derOf(certificate);
    der.writeUInt8(der.readUInt8(der.length - 1) ^ 1, der.length - 1);
    await take(pemOf('CERTIFICATE', der.toString('base64')));
    expect(String(engine.warnings)).toContain('signature');
  });
});
