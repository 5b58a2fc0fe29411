import { existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { jest } from '@jest/globals';
import { systemClock, systemRandom } from '@coffer/kernel';
import { devCertificate } from '../dev/dev-tls.ts';
import { tlsOptionsOf } from '../settings/listener-tls.ts';
import { runDiagnose, runHsmDiagnose, runTest } from './diagnose.ts';

const DAY_MS = 86_400_000;
let folder: string;
let said = '';

beforeAll(async () => {
  folder = mkdtempSync(join(tmpdir(), 'server-test-'));
  await makePair('good', 0);
  await makePair('other', 0);
  await makePair('expired', 400);
});
afterAll(() => rmSync(folder, { recursive: true }));
beforeEach(() => {
  said = '';
  jest.spyOn(process.stdout, 'write').mockImplementation((text) => {
    said += String(text).replaceAll(folder, '$F');
    return true;
  });
});
afterEach(() => jest.restoreAllMocks());

async function makePair(name: string, daysAgo: number): Promise<void> {
  const clock = { ...systemClock, nowMs: () => systemClock.nowMs() - daysAgo * DAY_MS };
  const { cert, key } = await devCertificate(join(folder, 'made'), clock, systemRandom);
  writeFileSync(join(folder, `${name}.pem`), cert);
  writeFileSync(join(folder, `${name}.key`), key, { mode: 0o600 });
}

function configured(cert: string, key: string, more = ''): string {
  const file = join(folder, 'c.hcl');
  const tls = `tls_cert_file = "${join(folder, cert)}"\ntls_key_file = "${join(folder, key)}"`;
  writeFileSync(
    file,
    `storage "raft" { path = "${join(folder, 'data')}" }\nlistener "tcp" { address = "127.0.0.1:0"\n${tls}\n${more}\n}\n`,
  );
  return file;
}

describe('server -test', () => {
  it('is content with what can start, and makes nothing', async () => {
    expect(await runTest({ configPaths: [configured('good.pem', 'good.key')] })).toBe(0);
    expect(said).toMatch(/Configuration is valid\.\n$/);
    expect(existsSync(join(folder, 'data'))).toBe(false);
  });

  it.each([
    ['good.pem', 'other.key', '[ failure ] Check Listener TLS: $F/other.key is not the key of $F/good.pem'],
    ['good.key', 'good.key', '[ failure ] Check Listener TLS: $F/good.key contains no valid certificate'],
    ['expired.pem', 'expired.key', '[ failure ] Check Listener TLS: $F/expired.pem (CN=localhost) expired on '],
  ])('refuses %s with %s, in the words of diagnose', async (cert, key, expected) => {
    const configPaths = [configured(cert, key)];
    expect(await runTest({ configPaths })).toBe(1);
    expect(said).toContain(expected);
    expect(said).not.toContain('is valid.');
    said = '';
    expect(await runDiagnose(configPaths)).toBe(1);
    expect(said).toContain(expected);
  });

  it('fails for a compatibility setting with which the node would stay sealed', async () => {
    const file = configured('good.pem', 'good.key');
    writeFileSync(file, 'compatibility = "0.3"\n', { flag: 'a' });
    expect(await runTest({ configPaths: [file] })).toBe(1);
    expect(said).toContain('stays sealed');
  });

  it('tells programs the same in JSON, without checks that are left out', async () => {
    const configPaths = [configured('expired.pem', 'expired.key')];
    expect(await runDiagnose(configPaths, { inJson: true })).toBe(1);
    const whole = JSON.parse(said) as { status: string; children: { name: string; status: string }[] };
    expect(whole.status).toBe('fail');
    expect(whole.children).toContainEqual(expect.objectContaining({ name: 'Check Listener TLS', status: 'fail' }));
    said = '';
    await runDiagnose(configPaths, { inJson: true, skipped: ['listener'] });
    expect(said).toContain('"name": "Check Storage"');
    expect(said).not.toContain('Check Listener');
  });

  it('refuses a log file that cannot be written, by the configuration or a flag, and makes none', async () => {
    const file = configured('good.pem', 'good.key');
    const test = (logFile: string): Promise<number> => runTest({ configPaths: [file], logFile: join(folder, logFile) });
    expect([await test('a.log'), await test('.'), await test('none/'), await test('good.pem/a.log')]).toEqual([
      0, 0, 1, 1,
    ]);
    expect(['a.log', 'vault.log'].filter((name) => existsSync(join(folder, name)))).toEqual([]);
    writeFileSync(file, `${readFileSync(file, 'utf8')}log_file = "${join(folder, 'none/a.log')}"`);
    expect(await runTest({ configPaths: [file] })).toBe(1);
    expect(said).toContain('[ failure ] Check Log File: $F/none/a.log cannot be written: ENOENT');
  });

  it('refuses a storage folder that the server does not start with', async () => {
    const data = join(folder, 'data');
    mkdirSync(data, { mode: 0o700 });
    const configPaths = [configured('good.pem', 'good.key')];
    writeFileSync(join(data, '000005.ldb'), '');
    expect(await runTest({ configPaths })).toBe(1);
    expect(said).toMatch(/Check Storage Contents: \$F\/data: the database is corrupt \(the file CURRENT is missing\)/);
    rmSync(join(data, '000005.ldb'));
    writeFileSync(join(data, 'version.json'), '{"version":"9.0.0","format":1000}');
    said = '';
    expect(await runTest({ configPaths })).toBe(1);
    expect(said).toContain('cannot downgrade');
    rmSync(data, { recursive: true });
  });

  it.each(['vault.db', 'core/_keyring'])('refuses a folder in which Vault left %s, and names the way', async (name) => {
    const data = join(folder, 'data');
    mkdirSync(join(data, 'core'), { recursive: true });
    writeFileSync(join(data, name), '');
    const code = await runTest({ configPaths: [configured('good.pem', 'good.key')] });
    rmSync(data, { recursive: true });
    expect(code).toBe(1);
    expect(said).toContain(`$F/data holds data of Vault or OpenBao (${name})`);
    expect(said).toContain('operator import');
  });

  it('says where a seal is wrong, and what it could be', async () => {
    const file = configured('good.pem', 'good.key');
    const base = readFileSync(file, 'utf8');
    const lines = base.split('\n').length;
    writeFileSync(file, `${base}\nseal "awskms" {\n  region = "eu-west-1"\n}`);
    expect(await runTest({ configPaths: [file] })).toBe(1);
    expect(said).toContain(`Check Seal: $F/c.hcl:${String(lines + 1)}:1: seal "awskms": kms_key_id: expected`);
    writeFileSync(file, `${base}\nseal "awskms" {\n  kms_key_id = "a"\n  endpoint = "http://kms.example"\n}`);
    said = '';
    expect(await runTest({ configPaths: [file] })).toBe(0);
    expect(said).toContain('[ warning ] Check Seal: seal "awskms": the connection to AWS KMS has no TLS');
  });

  it('names a setting that nobody knows', async () => {
    expect(await runTest({ configPaths: [configured('good.pem', 'good.key', 'colour = "red"')] })).toBe(0);
    expect(said).toContain('"colour" is unknown and ignored');
  });

  it('fails for a misspelt protection', async () => {
    expect(await runTest({ configPaths: [configured('good.pem', 'good.key', 'tls_mni_version = "tls12"')] })).toBe(1);
    expect(said).toContain('the protection "tls_mni_version" takes no effect');
  });
});

it('a start names the listener and the file that does not fit', () => {
  const [certFile, keyFile] = [join(folder, 'good.pem'), join(folder, 'other.key')];
  const tls = { certFile, keyFile, clientCertificates: 'never', minVersion: 'TLSv1.2' } as const;
  expect(() => tlsOptionsOf('127.0.0.1:8200', tls)).toThrow(
    `listener 127.0.0.1:8200: ${keyFile} is not the key of ${certFile}`,
  );
});

it.each<[Record<string, string>, string]>([
  [{}, 'the configuration has no seal "pkcs11"'],
  [{ library: 'hsm' }, 'no kms_library "pkcs11" block named "hsm"'],
  [{ pni: 'canary' }, 'unknown parameter pni'],
  [{ force_rw_session: 'perhaps' }, 'force_rw_session: expected true or false'],
])('operator diagnose -hsm fails with %j', async (parameters, expected) => {
  expect(await runHsmDiagnose([configured('good.pem', 'good.key')], parameters)).toBe(1);
  expect(said).toContain(expected);
  expect(said).not.toContain('canary');
});
