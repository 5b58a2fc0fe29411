import { execFileSync } from 'node:child_process';
import { X509Certificate } from 'node:crypto';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { ManualClock, openEngine } from '@coffer/testing';
import type { OpenEngine } from '@coffer/testing';
import { PkiEngine } from '../pki.engine.ts';

const EC = { key_type: 'ec' };

describe('authorities of one mount', () => {
  let folder: string;
  let engine: OpenEngine;
  beforeAll(() => {
    folder = mkdtempSync(join(tmpdir(), 'coffer-authorities-'));
  });
  afterAll(() => {
    rmSync(folder, { recursive: true });
  });
  beforeEach(async () => {
    // OpenSSL judges by the time of the machine.
    const clock = new ManualClock(Date.now());
    engine = await openEngine(new PkiEngine(), { clock });
  });
  afterEach(() => engine.close());

  const ask = async (path: string, sent: Record<string, unknown> = {}) =>
    ((await engine.update(path, sent))?.data ?? {}) as Record<string, string>;
  const file = (name: string, content = ''): string => {
    writeFileSync(join(folder, name), content);
    return join(folder, name);
  };
  const openssl = (...args: readonly string[]): string =>
    execFileSync('openssl', args, { encoding: 'utf8', stdio: ['ignore', 'pipe', 'pipe'] });
  const root = (name: string) =>
    ask('root/generate/internal', { common_name: name, issuer_name: name, key_name: name, ...EC });
  const listOf = async (issuer: string): Promise<string> =>
    openssl(
      'crl',
      '-noout',
      '-text',
      '-in',
      file('list.pem', String((await engine.read(`issuer/${issuer}/crl`))?.data?.crl)),
    );
  const hex = (serial = ''): string => serial.replaceAll(':', '').toUpperCase();

  it('certify nobody once they were taken back, and stand in the list of the one above', async () => {
    await root('top');
    const { csr } = await ask('intermediate/generate/internal', { common_name: 'Between', ...EC });
    const { certificate, serial_number: serial } = await ask('root/sign-intermediate', { csr, common_name: 'Between' });
    const [between = ''] = (await ask('intermediate/set-signed', { certificate })).imported_issuers ?? [];
    await engine.update('roles/any', { allow_any_name: true, issuer_ref: between, ttl: '1h', ...EC });
    await ask('issue/any', { common_name: 'a.example' });
    expect(await ask(`issuer/${between}/revoke`)).toMatchObject({ revoked: true });
    await expect(engine.update('issue/any', { common_name: 'a.example' })).rejects.toThrow(
      'is not allowed to sign certificates',
    );
    expect(await listOf('top')).toContain(hex(serial));
  });

  it('do not stand in their own list', async () => {
    const { serial_number: serial } = await root('top');
    expect(await ask('issuer/top/revoke')).toMatchObject({ usage: 'crl-signing,ocsp-signing,read-only' });
    await engine.read('crl/rotate');
    expect(await listOf('top')).not.toContain(hex(serial));
    expect((await engine.read(`cert/${String(serial)}`))?.data?.revocation_time).toBeGreaterThan(0);
    await expect(engine.patch('issuer/top', { usage: 'issuing-certificates' })).rejects.toThrow('was revoked');
  });

  it('are trusted by clients of the root before, which signs the next one or its key', async () => {
    const { certificate: old } = await root('old');
    const { certificate: next } = await root('next');
    await engine.update('roles/any', { allow_any_name: true, issuer_ref: 'next', ttl: '1h', ...EC });
    const leaf = file('leaf.pem', (await ask('issue/any', { common_name: 'a.example' })).certificate);
    const trusted = file('old.pem', old);
    const verify = (between: string | undefined) =>
      openssl('verify', '-x509_strict', '-CAfile', trusted, '-untrusted', file('between.pem', between), leaf);
    expect(() => verify(next)).toThrow('error');
    const signed = await ask('issuer/old/sign-self-issued', { certificate: next });
    expect(verify(signed.certificate)).toContain('OK');
    expect(signed.issuing_ca).toBe(old);
    const { csr } = await ask('intermediate/cross-sign', { common_name: 'next', key_ref: 'next' });
    expect(verify((await ask('issuer/old/sign-intermediate', { csr, common_name: 'next' })).certificate)).toContain(
      'OK',
    );
    const { certificate: plain } = await ask('issue/any', { common_name: 'a.example' });
    for (const [certificate, why] of [
      [plain, 'not a CA'],
      [signed.certificate, 'not self-issued'],
      ['words', 'PEM-decoded'],
    ])
      await expect(engine.update('root/sign-self-issued', { certificate })).rejects.toThrow(why);
  });

  it('sign lists that others made, and several as one', async () => {
    const { certificate } = await root('top');
    await root('other');
    const one = { serial_number: '0a:01', revocation_time: '2026-01-01T00:00:00Z' };
    const reason = { id: '2.5.29.21', value: 'CgEB' };
    const sign = async (issuer: string, ...revoked: readonly unknown[]) =>
      (await ask(`issuer/${issuer}/sign-revocation-list`, { revoked_certs: revoked, crl_number: 7 })).crl;
    const lists = [
      await sign('top', { ...one, extensions: [reason] }),
      await sign('top', { ...one, revocation_time: '2025-01-01T00:00:00Z' }, { ...one, serial_number: '0B' }),
    ];
    expect(openssl('crl', '-noout', '-text', '-in', file('first.pem', lists[0]))).toMatch(
      /Number:\s+7[\s\S]*Key Compromise/,
    );
    const { crl } = await ask('issuer/top/resign-crls', { crls: lists, delta_crl_base_number: 3 });
    const text = openssl(
      'crl',
      '-noout',
      '-text',
      '-CAfile',
      file('top.pem', certificate),
      '-in',
      file('both.pem', crl),
    );
    expect(text.match(/Serial Number: .*|Revocation Date: .*/g)).toEqual([
      'Serial Number: 0A01',
      'Revocation Date: Jan  1 00:00:00 2025 GMT',
      'Serial Number: 0B',
      'Revocation Date: Jan  1 00:00:00 2026 GMT',
    ]);
    expect(text).toContain('Delta CRL Indicator');
    const foreign = { crls: [await sign('other', one)] };
    await expect(engine.update('issuer/top/resign-crls', foreign)).rejects.toThrow('not signed by requested issuer');
  });

  it.each([
    [{ revoked_certs: [{ revocation_time: 0 }] }, 'revoked_certs[0].serial_number'],
    [{ revoked_certs: [{ serial_number: '0a' }] }, 'revocation_time'],
    [{ revoked_certs: 'words' }, 'revoked_certs'],
    [{ extensions: [{ id: '2.5.29.20', value: '' }] }, 'reserved'],
    [{ extensions: [{ id: 'words', value: '' }] }, 'extensions[0].id'],
    [{ extensions: [{ id: '1.2.3', value: '!' }] }, 'extensions[0].value'],
    [{ next_update: 0 }, 'next_update'],
    [{ crl_number: -1 }, 'crl_number'],
    [{ format: 'words' }, 'format'],
  ])('sign no list with %j', async (sent, why) => {
    await root('top');
    await expect(engine.update('issuer/top/sign-revocation-list', sent)).rejects.toThrow(why);
  });

  it('have the usages and the id of a key that are asked for', async () => {
    const usages = { key_usage: 'DigitalSignature', ext_key_usage: 'ServerAuth', ext_key_usage_oids: '1.2.3.4' };
    const { certificate } = await ask('root/generate/internal', { common_name: 'top', ttl: '9h', ...EC, ...usages });
    const text = (pem?: string) => openssl('x509', '-noout', '-text', '-in', file('one.pem', pem));
    expect(text(certificate)).toMatch(
      /Digital Signature, Certificate Sign, CRL Sign\n[^]*TLS Web Server.*, 1\.2\.3\.4/,
    );
    const { csr } = await ask('intermediate/generate/internal', { common_name: 'Between', ...EC });
    const sent = { csr, common_name: 'Between', ttl: '1h' };
    const signed = await ask('root/sign-intermediate', { ...sent, skid: '0a:0B' });
    expect(text(signed.certificate)).toMatch(/Subject Key Identifier: ?\n\s+0A:0B\n/);
    await expect(engine.update('root/sign-intermediate', { ...sent, skid: 'words' })).rejects.toThrow('skid');
  });

  it('are found by themselves again, once nobody says who is above', async () => {
    const { certificate } = await root('top');
    await engine.patch('issuer/top', { manual_chain: ['top'] });
    expect((await engine.patch('issuer/top', { manual_chain: [] }))?.data).toMatchObject({
      manual_chain: null,
      ca_chain: [`${String(certificate)}\n`],
    });
  });

  it('say what will not work: authorities that outlive theirs or stand last, and a mount without a default', async () => {
    await ask('root/generate/internal', { common_name: 'top', issuer_name: 'top', ttl: '1h', ...EC });
    await ask('root/generate/internal', { common_name: 'last', max_path_length: 0, ...EC });
    expect(engine.warnings).toContainEqual(expect.stringContaining('maximum path length is zero'));
    const { csr } = await ask('intermediate/generate/internal', { common_name: 'Between', ...EC });
    await ask('root/sign-intermediate', { csr, ttl: '2h', max_path_length: 0 });
    expect(engine.warnings).toEqual([
      expect.stringContaining('expires after its issuer'),
      expect.stringContaining('maximum path length is zero'),
      expect.stringContaining('authority information access'),
    ]);
    await engine.delete('issuer/top');
    expect(engine.warnings).toEqual([expect.stringContaining('was the default')]);
  });

  it('share a key that is imported twice, under its first name', async () => {
    const { private_key: pem, key_id: id } = await ask('keys/generate/exported', { key_name: 'first', ...EC });
    expect(await ask('keys/import', { pem_bundle: pem, key_name: 'second' })).toMatchObject({
      key_id: id,
      key_name: 'first',
    });
    expect(engine.warnings).toEqual([expect.stringContaining('already exists')]);
  });

  it('tell what they certified', async () => {
    await root('top');
    await engine.update('roles/any', { allow_any_name: true, organization: 'Some', ttl: '1h', ...EC });
    const { serial_number: serial = '', certificate } = await ask('issue/any', { common_name: 'a.example' });
    const info = (await engine.ask('list', 'certs/detailed'))?.data?.key_info as Record<string, unknown>;
    expect(info[serial]).toEqual({
      common_name: 'a.example',
      is_ca: false,
      issuer: 'CN=top',
      key_type: 'ec',
      key_bits: 256,
      not_before: new Date(new X509Certificate(certificate ?? '').validFrom).toISOString(),
      not_after: new Date(new X509Certificate(certificate ?? '').validTo).toISOString(),
      dns_names: ['a.example'],
    });
  });

  it('tell what they certified without a name of their own', async () => {
    const { serial_number: serial = '' } = await ask('root/generate/internal', EC);
    const info = (await engine.ask('list', 'certs/detailed'))?.data?.key_info as Record<string, unknown>;
    expect(info[serial]).toMatchObject({ common_name: '', issuer: '' });
  });
});
