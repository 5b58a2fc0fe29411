import { X509Certificate, createPrivateKey } from 'node:crypto';
import { openEngine } from '@coffer/testing';
import type { OpenEngine } from '@coffer/testing';
import { readCertificate, readRevocationList } from '@coffer/x509';
import { PkiEngine } from '../pki.engine.ts';

const ask = async (engine: OpenEngine, path: string, sent: Readonly<Record<string, unknown>>) =>
  ((await engine.update(path, sent))?.data ?? {}) as Readonly<Record<string, string>>;

describe('an authority with ML-DSA', () => {
  let top: OpenEngine;
  let below: OpenEngine;
  let root: X509Certificate;
  let between: X509Certificate;

  beforeAll(async () => {
    [top, below] = [await openEngine(new PkiEngine()), await openEngine(new PkiEngine())];
    const kind = { key_type: 'ml-dsa', parameter_set: '87' };
    const made = await ask(top, 'root/generate/internal', { common_name: 'Top', ttl: '8760h', ...kind });
    root = new X509Certificate(made.certificate ?? '');
    const { csr } = await ask(below, 'intermediate/generate/internal', {
      common_name: 'Between',
      key_type: 'ml-dsa',
      parameter_set: '65',
    });
    const signed = await ask(top, 'root/sign-intermediate', { csr, common_name: 'Between', ttl: '4380h' });
    between = new X509Certificate(signed.certificate ?? '');
    await ask(below, 'intermediate/set-signed', { certificate: signed.certificate });
    await ask(below, 'roles/small', { allow_any_name: true, key_type: 'ml-dsa', parameter_set: '44' });
  });
  afterAll(async () => {
    await top.close();
    await below.close();
  });

  it('certifies an intermediate, which certifies others', async () => {
    expect(root.publicKey.asymmetricKeyType).toBe('ml-dsa-87');
    expect(between.verify(root.publicKey)).toBe(true);
    const issued = await ask(below, 'issue/small', { common_name: 'a.example.com' });
    const leaf = new X509Certificate(issued.certificate ?? '');
    expect(leaf.verify(between.publicKey)).toBe(true);
    expect(leaf.publicKey.asymmetricKeyType).toBe('ml-dsa-44');
    expect(issued.private_key_type).toBe('ml-dsa');
    expect(leaf.checkPrivateKey(createPrivateKey(issued.private_key ?? ''))).toBe(true);
  });

  it('gives out private keys as seeds, which all libraries read', async () => {
    const { private_key: pem = '' } = await ask(below, 'issue/small', { common_name: 'a.example.com' });
    expect(Buffer.from(pem.replaceAll(/-----[^-]+-----/g, ''), 'base64')).toHaveLength(54);
  });

  it('signs its list of revoked certificates', async () => {
    const { serial_number } = await ask(below, 'issue/small', { common_name: 'a.example.com' });
    await ask(below, 'revoke', { serial_number });
    const { raw } = (await below.read('crl')) ?? {};
    const list = readRevocationList(Buffer.from(raw?.body as Uint8Array));
    expect(list.isSignedBy(readCertificate(between.raw))).toBe(true);
    expect(list.isSignedBy(readCertificate(root.raw))).toBe(false);
  });

  it('signs requests for as long keys as the role wants, and no shorter ones', async () => {
    const { csr } = await ask(top, 'intermediate/generate/existing', { common_name: 'b.example.com' });
    const { certificate = '' } = await ask(below, 'sign/small', { csr, common_name: 'b.example.com' });
    expect(new X509Certificate(certificate).publicKey.equals(root.publicKey)).toBe(true);
    await ask(top, 'roles/long', { allow_any_name: true, key_type: 'ml-dsa', parameter_set: '87' });
    const { csr: shorter } = await ask(below, 'intermediate/generate/existing', { common_name: 'b.example.com' });
    await expect(top.update('sign/long', { csr: shorter })).rejects.toThrow('minimum of a 87-bit key');
  });

  it.each([[{}], [{ parameter_set: '99' }], [{ key_bits: 65 }]])('wants a parameter set, and not %j', async (sent) => {
    const message = 'parameter_set: expected 44, 65, 87 for key type ml-dsa';
    await expect(top.update('keys/generate/internal', { key_type: 'ml-dsa', ...sent })).rejects.toThrow(message);
    await expect(top.update('roles/r', { key_type: 'ml-dsa', ...sent })).rejects.toThrow(message);
  });
});
