import { execFileSync } from 'node:child_process';
import { X509Certificate } from 'node:crypto';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { ManualClock, describeEngine, openEngine } from '@coffer/testing';
import type { OpenEngine } from '@coffer/testing';
import { PkiEngine } from './pki.engine.ts';

const EC = { key_type: 'ec' };

const REVOKING = 'issuer/:issuer_ref/revoke';

/**
 * The directories of ACME have the same paths, made by one function: the longest stands for all. The issuer is taken
 * back last, since nothing is certified afterwards.
 */
class OneDirectory extends PkiEngine {
  override readonly paths = new PkiEngine().paths
    .filter(({ pattern }) => !pattern.includes('acme/') || pattern.startsWith('issuer/:issuer_ref/roles/:role/'))
    .sort((one, other) => Number(one.pattern === REVOKING) - Number(other.pattern === REVOKING));
}

const SIGNED = [
  'account/:account_id',
  'account/:account_id/orders',
  'account/:account_id/orders/:after',
  'authorization/:authorization_id',
  'challenge/:authorization_id/:type',
  'key-change',
  'new-account',
  'new-order',
  'order/:order_id',
  'order/:order_id/cert',
  'order/:order_id/cert/:chain',
  'order/:order_id/finalize',
  'orders',
  'revoke-cert',
];

describeEngine('pki', new OneDirectory(), {
  preparedOnce: true,
  prepare: async (engine) => {
    await engine.update('root/generate/internal', {
      common_name: 'Plain',
      issuer_name: 'plain',
      key_name: 'plain',
      ...EC,
    });
    await engine.update('roles/plain', { allow_any_name: true, require_cn: false, ...EC });
    await engine.update('config/cluster', { path: 'https://vault.example.com/v1/pki' });
    await engine.update('config/acme', { enabled: true });
    const policies = { default_path_policy: 'sign-verbatim', label_to_path_policy: { plain: 'role:plain' } };
    await engine.update('config/est', { enabled: true, ...policies });
    await engine.update('issue/plain', { ttl: '1h', cert_metadata: 'YQ==' });
  },
  // They need requests, certificates, numbers or kinds of keys: what they answer is shown below.
  unanswered: [
    'calendar',
    ...SIGNED.map((end) => `issuer/:issuer_ref/roles/:role/acme/${end}`),
    'issuer/:issuer_ref/roles/:role/acme/renewal-info/:certificate',
    ...['est', 'roles/:role/est'].flatMap((place) => [`${place}/simpleenroll`, `${place}/simplereenroll`]),
    ...['scep', 'roles/:role/scep'].flatMap((path) => [path, `${path}/pkiclient.exe`]),
    'cert-metadata/:serial',
    'cert/:serial',
    'cert/:serial/raw',
    'cert/:serial/raw/pem',
    'certs/import',
    'config/ca',
    'eab/:key_id',
    ...['acme-account/:key_id', 'acme-eab', 'issuer', 'key'].map((kind) => `import/${kind}`),
    'intermediate/generate/:exported',
    'intermediate/set-signed',
    'issuer/:issuer_ref/sign-intermediate',
    'issuer/:issuer_ref/sign-self-issued',
    'issuer/:issuer_ref/sign-verbatim',
    'issuer/:issuer_ref/sign-verbatim/:role',
    'issuer/:issuer_ref/sign/:role',
    'issuers/generate/intermediate/:exported',
    'issuers/generate/root/:exported',
    'issuers/import/bundle',
    'issuers/import/cert',
    'keys/generate/:exported',
    'keys/import',
    'revoke',
    'revoke-with-key',
    'root/generate/:exported',
    'root/rotate/:exported',
    'root/sign-intermediate',
    'root/sign-self-issued',
    'sign-verbatim',
    'sign-verbatim/:role',
    'sign/:role',
  ],
});

describe('pki, judged by OpenSSL', () => {
  let folder: string;
  const engines: OpenEngine[] = [];
  beforeAll(() => {
    folder = mkdtempSync(join(tmpdir(), 'coffer-pki-'));
  });
  afterAll(async () => {
    for (const engine of engines) await engine.close();
    rmSync(folder, { recursive: true });
  });

  const open = async (): Promise<OpenEngine> => {
    // OpenSSL judges by the time of the machine.
    const clock = new ManualClock(Date.now());
    const engine = await openEngine(new PkiEngine(), { clock });
    engines.push(engine);
    return engine;
  };
  const ask = async (engine: OpenEngine, path: string, sent: Record<string, unknown> = {}) =>
    ((await engine.update(path, sent))?.data ?? {}) as Record<string, string>;
  const file = (name: string, content: string | Uint8Array): string => {
    writeFileSync(join(folder, name), content);
    return join(folder, name);
  };
  const openssl = (...args: readonly string[]): string =>
    execFileSync('openssl', args, { encoding: 'utf8', stdio: ['ignore', 'pipe', 'pipe'] });

  it.each([
    ['rsa', { use_pss: true, signature_bits: 384 }],
    ['rsa', {}],
    ['ec', { key_bits: 384 }],
    ['ed25519', {}],
  ])('certifies through an intermediate, with keys of type %s and %j', async (type, options) => {
    const [root, between] = [await open(), await open()];
    const { certificate: top } = await ask(root, 'root/generate/internal', {
      common_name: 'Top',
      key_type: type,
      ...options,
    });
    const { csr } = await ask(between, 'intermediate/generate/internal', { common_name: 'Between', key_type: type });
    const signed = await ask(root, 'root/sign-intermediate', { csr, max_path_length: 0, ttl: '24h', ...options });
    await between.update('intermediate/set-signed', { certificate: signed.certificate });
    await between.update('roles/web', { allowed_domains: 'example.com', allow_subdomains: true, key_type: type });
    const leaf = await ask(between, 'issue/web', {
      common_name: 'www.example.com',
      ip_sans: '::1,10.0.0.1',
      ttl: '1h',
    });
    const chain = ['-CAfile', file('top.pem', top ?? ''), '-untrusted', file('between.pem', signed.certificate ?? '')];
    expect(
      openssl('verify', '-x509_strict', '-purpose', 'sslserver', ...chain, file('leaf.pem', leaf.certificate ?? '')),
    ).toContain('OK');
    expect(new X509Certificate(leaf.certificate ?? '').checkIP('::1')).toBeDefined();
  });

  it('takes a certificate back, and says so in lists and to those who ask', async () => {
    const engine = await open();
    const { certificate: ca } = await ask(engine, 'root/generate/internal', { common_name: 'Top', ...EC });
    await engine.update('roles/any', { allow_any_name: true, ttl: '1h', ...EC });
    const good = await ask(engine, 'issue/any', { common_name: 'good.example.com' });
    const bad = await ask(engine, 'issue/any', { common_name: 'bad.example.com' });
    await engine.update('revoke', { serial_number: bad.serial_number });
    const issuer = file('ca.pem', ca ?? '');
    const list = file('list.pem', String((await engine.read('cert/crl'))?.data?.certificate));
    expect(
      openssl('verify', '-crl_check', '-CAfile', issuer, '-CRLfile', list, file('good.pem', good.certificate ?? '')),
    ).toContain('OK');
    const judged = () =>
      openssl('verify', '-crl_check', '-CAfile', issuer, '-CRLfile', list, file('bad.pem', bad.certificate ?? ''));
    expect(judged).toThrow('certificate revoked');
    for (const [name, status] of [
      ['good', 'good'],
      ['bad', 'revoked'],
    ] as const) {
      const question = join(folder, 'question.der');
      openssl('ocsp', '-issuer', issuer, '-cert', join(folder, `${name}.pem`), '-reqout', question, '-no_nonce');
      const text = execFileSync('base64', ['-w0', question], { encoding: 'utf8' });
      const raw = (await engine.read(`ocsp/${text}`))?.raw;
      const answer = file('answer.der', raw?.body as Uint8Array);
      const said = openssl(
        'ocsp',
        '-issuer',
        issuer,
        '-cert',
        join(folder, `${name}.pem`),
        '-respin',
        answer,
        '-CAfile',
        issuer,
      );
      expect(said).toContain(`: ${status}`);
    }
  });

  it('writes lists anew before they end', async () => {
    const engine = await open();
    await engine.update('root/generate/internal', { common_name: 'Top', ttl: '8760h', ...EC });
    const list = async (): Promise<unknown> => (await engine.read('cert/crl'))?.data?.certificate;
    const first = await list();
    await engine.clock.advance(71 * 3_600_000);
    await engine.idle();
    expect(await list()).not.toBe(first);
  });

  it('writes the list of one issuer anew though deltas and the lists of others are written more often', async () => {
    const engine = await open();
    const { issuer_id: other } = await ask(engine, 'root/generate/internal', { common_name: 'Other', ...EC });
    const { issuer_id: quiet } = await ask(engine, 'root/generate/internal', { common_name: 'Quiet', ...EC });
    await engine.update('config/crl', { auto_rebuild: true, enable_delta: true, delta_rebuild_interval: '1h' });
    const list = async (id?: string): Promise<unknown> => (await engine.read(`issuer/${String(id)}/crl`))?.data?.crl;
    const first = [await list(other), await list(quiet)];
    for (let hour = 0; hour < 71; hour++) {
      await engine.clock.advance(3_600_000);
      await engine.idle();
    }
    expect(await list(other)).not.toBe(first[0]);
    expect(await list(quiet)).not.toBe(first[1]);
  });

  it('ends the lease of a certificate that has ended, though the certificate may be gone', async () => {
    const engine = await open();
    await engine.update('root/generate/internal', { common_name: 'Top', ...EC });
    await engine.update('roles/leased', { allow_any_name: true, ttl: '1h', generate_lease: true, ...EC });
    const answer = await engine.update('issue/leased', { common_name: 'a.example.com' });
    await engine.clock.advance(3_600_000);
    await engine.revoke(answer);
    await engine.clock.advance(4 * 86_400_000);
    await engine.update('tidy', { tidy_cert_store: true });
    await engine.idle();
    expect((await engine.read('tidy-status'))?.data).toMatchObject({ state: 'Finished', cert_store_deleted_count: 1 });
    await engine.revoke(answer);
  });

  it('tidies page by page, goes on after a pause, and stops when it is told to', async () => {
    const engine = await open();
    await engine.update('root/generate/internal', { common_name: 'Top', ...EC });
    await engine.update('roles/short', { allow_any_name: true, ttl: '1m', ...EC });
    for (let at = 0; at < 5; at++) await engine.update('issue/short', { common_name: `n${String(at)}.example.com` });
    await engine.clock.advance(4 * 86_400_000);
    const tidied = async (): Promise<unknown> => (await engine.read('tidy-status'))?.data?.cert_store_deleted_count;
    await engine.update('tidy', { tidy_cert_store: true, page_size: 2, pause_duration: '1h' });
    await engine.idle();
    const first = Number(await tidied());
    expect(first).toBeLessThan(5);
    await engine.update('tidy-cancel');
    await engine.clock.advance(5 * 3_600_000);
    await engine.idle();
    expect((await engine.read('tidy-status'))?.data).toMatchObject({
      state: 'Cancelled',
      cert_store_deleted_count: first,
    });
    await engine.update('tidy', { tidy_cert_store: true, page_size: 2 });
    await engine.idle();
    expect(await tidied()).toBe(5 - first);
  });

  it('certifies no host that the role does not allow, whatever is asked of common names', async () => {
    const engine = await open();
    await engine.update('root/generate/internal', { common_name: 'Top', ...EC });
    const role = { allowed_domains: 'example.com', allow_subdomains: true, ttl: '1h', ...EC };
    await engine.update('roles/free', { ...role, cn_validations: 'disabled' });
    const issue = (sent: object) => engine.update('issue/free', { ...sent });
    await expect(issue({ common_name: 'bank.com' })).rejects.toThrow('bank.com not allowed by this role');
    await issue({ common_name: 'The shop', alt_names: 'shop.example.com' });
    await issue({ common_name: 'bank.com', exclude_cn_from_sans: true, alt_names: 'shop.example.com' });
    await engine.update('roles/mail', { ...role, cn_validations: 'email' });
    await expect(engine.update('issue/mail', { common_name: 'a.example.com' })).rejects.toThrow('not allowed');
  });

  it('answers at once to names and numbers that take long to judge, or none that can be written', async () => {
    const engine = await open();
    await engine.update('root/generate/internal', { common_name: 'Top', ...EC });
    await engine.update('roles/any', { allow_any_name: true, allowed_other_sans: '*', ttl: '1h', ...EC });
    const issue = (sent: object) => engine.update('issue/any', { common_name: 'a.example.com', ...sent });
    await expect(issue({ common_name: `*${'.a'.repeat(60)}*` })).rejects.toThrow('not allowed');
    await expect(issue({ other_sans: `1.${'9'.repeat(400)};UTF8:x` })).rejects.toThrow('expected OID;UTF8:text');
    const uuid = '2.25.329800735698586629295641978511506172918';
    const { certificate = '' } = (await issue({ other_sans: `${uuid};UTF8:x` }))?.data as Record<string, string>;
    openssl('asn1parse', '-genstr', `OID:${uuid}`, '-noout', '-out', join(folder, 'oid'));
    expect(new X509Certificate(certificate).raw.includes(readFileSync(join(folder, 'oid')))).toBe(true);
    await expect(engine.update('root/generate/internal', { common_name: 'x', signature_bits: 100 })).rejects.toThrow(
      'unsupported hash signature algorithm: 100',
    );
  });

  it('refuses a request that its own key did not sign', async () => {
    const engine = await open();
    await engine.update('root/generate/internal', { common_name: 'Top', ...EC });
    const { csr = '' } = await ask(engine, 'intermediate/generate/internal', { common_name: 'x.example.com', ...EC });
    const lines = csr.split('\n');
    const der = Buffer.from(lines.slice(1, -1).join(''), 'base64');
    der.write('y', der.indexOf('x.example.com'));
    const forged = [lines[0], der.toString('base64'), lines.at(-1)].join('\n');
    await expect(engine.update('sign-verbatim', { csr: forged })).rejects.toThrow(
      'signature does not match its public key',
    );
  });
});
