import { execFileSync } from 'node:child_process';
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { open as openFile } from 'node:fs/promises';
import { join } from 'node:path';
import { inspect } from 'node:util';
import type { KeyService } from '@coffer/sdk';
import { ManualClock, describeKeyService, until } from '@coffer/testing';
import { SoftHsm } from '@coffer/testing/clouds';
import { keyNameOf } from '../key-name.ts';
import { openSeal } from '../options.fixture.ts';
import { pkcs11 } from './pkcs11.seal.ts';
import { TokenLine } from './token-line.ts';

const hsm = new SoftHsm();
hsm.addKey('aes', '01', 'aes');
hsm.addKey('nächster', '02', 'aes');
hsm.addKey('rsa', '03', 2048);
hsm.addKey('newer rsa', '08', 2048);
hsm.addKey('short', '04', 1024);

const token = { lib: hsm.library, token_label: hsm.label, pin: hsm.pin };
const aes = { ...token, key_label: 'aes' };
// SoftHSM knows no other hash.
const rsa = { ...token, key_label: 'rsa', rsa_oaep_hash: 'sha1' };
const { signal } = new AbortController();
const text = Buffer.from('x');

const opened: Pick<KeyService, 'close'>[] = [];
async function open(options: Record<string, string>, env?: Record<string, string>): Promise<KeyService> {
  const service = await openSeal(pkcs11, options, env);
  opened.push(service);
  return service;
}

async function roundTrip(service: KeyService): Promise<string> {
  const { ciphertext } = await service.encrypt(text, signal);
  return Buffer.from(await service.decrypt(ciphertext, signal)).toString();
}

const libraryProcesses = (): readonly number[] =>
  readFileSync(`/proc/self/task/${String(process.pid)}/children`, 'utf8')
    .split(' ')
    .filter((pid) => pid !== '' && readFileSync(`/proc/${pid}/cmdline`, 'utf8').includes('serveToken'))
    .map(Number);

async function untilGone(pids: readonly number[]): Promise<void> {
  await until(() => !pids.some((pid) => existsSync(`/proc/${String(pid)}`)));
}

beforeEach(() => {
  process.env.SOFTHSM2_CONF = hsm.settings;
});
afterEach(async () => {
  for (const service of opened.splice(0)) service.close();
  await untilGone(libraryProcesses());
});
afterAll(() => {
  delete process.env.SOFTHSM2_CONF;
  hsm.remove();
});

describeKeyService('pkcs11 with AES', () => ({
  open: () => openSeal(pkcs11, aes),
  openNewer: () => openSeal(pkcs11, { ...token, key_label: 'nächster' }),
}));
describeKeyService('pkcs11 with RSA', () => ({
  open: () => openSeal(pkcs11, rsa),
  openNewer: () => openSeal(pkcs11, { ...rsa, key_label: 'newer rsa' }),
}));

describe('seal "pkcs11"', () => {
  it.each([
    ['a slot and an id', { lib: hsm.library, pin: hsm.pin, slot: hsm.slot, key_id: '0x02', mechanism: '0x1087' }],
    ['a label that is not ASCII', { ...token, slot: `0x${BigInt(hsm.slot).toString(16)}`, key_label: 'nächster' }],
    ['RSA in the token', { ...rsa, mechanism: 'CKM_RSA_PKCS_OAEP', disable_software_encryption: 'true' }],
  ])('works with %s', async (_, options) => {
    expect(await roundTrip(await open(options))).toBe('x');
  });

  it('names its key in the ciphertext', async () => {
    const service = await open(aes);
    const wrapped = await service.encrypt(Buffer.from('x'), signal);
    service.close();
    expect(keyNameOf('pkcs11', wrapped.ciphertext)).toMatch(/label aes$/);
  });

  it("takes Vault's and OpenBao's variables before the stanza", async () => {
    const env = { VAULT_HSM_LIB: hsm.library, BAO_HSM_PIN: hsm.pin, BAO_HSM_KEY_LABEL: 'aes' };
    expect(await roundTrip(await open({ token_label: hsm.label, pin: 'other', key_label: 'none' }, env))).toBe('x');
  });

  it('encrypts with one key of a label only, and decrypts with any', async () => {
    hsm.addKey('twice', '05', 'aes');
    const { ciphertext } = await (await open({ ...token, key_label: 'twice' })).encrypt(text, signal);
    for (const id of ['06', '07']) hsm.addKey('twice', id, 'aes');
    const service = await open({ ...token, key_label: 'twice' });
    expect(Buffer.from(await service.decrypt(ciphertext, signal))).toEqual(text);
    await expect(service.encrypt(text, signal)).rejects.toThrow('more than one AES key with the label "twice"');
  });

  it.each([
    [{ ...aes, token_label: 'other' }, 'no token has the label "other"'],
    [{ ...aes, slot: '77' }, 'no token in slot 77 has the label "coffer"'],
    [{ ...aes, token_label: '', slot: '77' }, 'C_OpenSession returned CKR_SLOT_ID_INVALID'],
    [{ ...aes, key_id: '03' }, 'no AES or RSA key with the label "aes" and the id 0x03'],
    [{ ...rsa, mechanism: 'aes_gcm' }, 'no AES key with the label "rsa"'],
    [{ ...rsa, key_label: 'short' }, 'expected 2048 bits or more'],
    [{ ...rsa, rsa_oaep_hash: 'sha256', rsa_encrypt_local: 'false' }, 'C_EncryptInit returned CKR_ARGUMENTS_BAD'],
    [{ ...aes, lib: 'libm.so.6' }, 'C_GetFunctionList'],
  ])('says what the token lacks: %#', async (options, expected) => {
    const failure: unknown = await (await open(options)).encrypt(text, signal).catch((error: unknown) => error);
    expect(String(failure)).toContain(expected);
    expect(inspect(failure)).not.toContain(hsm.pin);
  });

  it.each([aes, { ...aes, mechanism: 'CKM_AES_GCM' }])(
    'with an AES key opens nothing that anybody could encrypt, by the public half of another key: %#',
    async (options) => {
      const { ciphertext } = await (await open(rsa)).encrypt(text, signal);
      await expect((await open(options)).decrypt(ciphertext, signal)).rejects.toThrow('encrypted by an RSA key');
    },
  );

  it('with an RSA key opens what a former AES key encrypted', async () => {
    const { ciphertext } = await (await open(aes)).encrypt(text, signal);
    expect(Buffer.from(await (await open(rsa)).decrypt(ciphertext, signal))).toEqual(text);
  });

  it('refuses a ciphertext of another seal, and one that names no key', async () => {
    const service = await open(aes);
    for (const other of ['vault:v1:abc', 'AES_GCM\0sha256\0\0\0text', 'AES_GCM\0md5\0\0aes\0text'])
      await expect(service.decrypt(Buffer.from(other), signal)).rejects.toThrow('not encrypted by a PKCS#11 key');
  });

  it.each([
    [{}, 'lib | '],
    [{ ...aes, lib: '/no/such.so' }, 'the file /no/such.so does not exist'],
    [{ ...aes, token_label: '' }, 'token_label | '],
    [{ ...aes, slot: '-1' }, 'slot | '],
    [{ ...aes, slot: String(2n ** 64n) }, 'slot | '],
    [{ ...aes, pin: '' }, 'pin | '],
    [token, 'key_label | '],
    [{ ...aes, key_id: '0x123' }, 'key_id | '],
    [{ ...aes, mechanism: '0x1085' }, 'mechanism | '],
    [{ ...aes, rsa_oaep_hash: 'constructor' }, 'rsa_oaep_hash | '],
    [{ ...aes, generate_key: 'perhaps' }, 'generate_key | '],
  ])('refuses a stanza: %#', (options, expected) => {
    expect(() => openSeal(pkcs11, options)).toThrow(expected);
  });

  it('warns of a PIN in the stanza, and of options without an effect', async () => {
    const cautions: string[] = [];
    writeFileSync(join(hsm.folder, 'pin'), `${hsm.pin}\n`);
    await openSeal(pkcs11, { ...aes, pin: `file://${hsm.folder}/pin`, generate_key: 'false' }, {}, cautions);
    await openSeal(pkcs11, { ...aes, generate_key: 'true', hmac_key_label: 'h' }, {}, cautions);
    expect(cautions.map((caution) => caution.split(' ')[0])).toEqual(['pin', 'generate_key', 'hmac_key_label']);
  });
});

describe('an HSM in trouble', () => {
  it('is given a wrong PIN once, however often the seal is asked', async () => {
    const service = await open({ ...aes, pin: 'wrong-canary' });
    const ask = (): Promise<unknown> => service.encrypt(text, signal).catch((error: unknown) => error);
    const [first, second] = await Promise.all([ask(), ask()]);
    expect(first).toMatchObject({ reason: 'CKR_PIN_INCORRECT' });
    expect(inspect(first)).not.toContain('canary');
    // Each login would have an error of its own.
    expect(second).toBe(first);
    expect(await ask()).toBe(first);
  });

  it('that hangs is given up, with all who wait for it, and then asked anew', async () => {
    process.env.SOFTHSM2_CONF = join(hsm.folder, 'pipe');
    execFileSync('mkfifo', [process.env.SOFTHSM2_CONF]);
    const service = await open(aes);
    const [ahead, behind] = [new AbortController(), new AbortController()];
    const [first, second] = [service.encrypt(text, ahead.signal), service.encrypt(text, behind.signal)];
    // It opens once the library reads its settings, which never come.
    const pipe = await openFile(process.env.SOFTHSM2_CONF, 'w');
    const hanging = libraryProcesses();
    expect(hanging).toHaveLength(1);
    behind.abort(new Error('late behind'));
    await expect(second).rejects.toThrow('late behind');
    ahead.abort(new Error('late ahead'));
    await expect(first).rejects.toThrow('late ahead');
    await untilGone(hanging);
    await pipe.close();
    process.env.SOFTHSM2_CONF = hsm.settings;
    expect(await roundTrip(service)).toBe('x');
  });

  it('whose library crashed gets a new session, and the caller hears nothing of it', async () => {
    const service = await open(aes);
    await roundTrip(service);
    const pids = libraryProcesses();
    expect(pids).toHaveLength(1);
    for (const pid of pids) process.kill(pid, 'SIGKILL');
    expect(await roundTrip(service)).toBe('x');
    for (const pid of libraryProcesses()) process.kill(pid, 'SIGKILL');
    await untilGone(libraryProcesses());
    expect(await roundTrip(service)).toBe('x');
  });

  it('that was away is used again', async () => {
    const service = await open(aes);
    await roundTrip(service);
    hsm.unplug();
    const away = await roundTrip(service).catch(String);
    hsm.plugIn();
    expect(away).toContain('the HSM operation failed');
    expect(await roundTrip(service)).toBe('x');
  });
});

it('has no PIN in the arguments or variables of the process, and ends one that is not used', async () => {
  const clock = new ManualClock();
  const line = new TokenLine({ library: hsm.library, slot: undefined, tokenLabel: hsm.label, pin: hsm.pin }, clock);
  opened.push(line);
  process.env.VAULT_HSM_PIN = hsm.pin;
  await line.ask({ kind: 'random', count: 32 }, signal).finally(() => delete process.env.VAULT_HSM_PIN);
  const pids = libraryProcesses();
  const shown = ['cmdline', 'environ'].map((name) => readFileSync(`/proc/${String(pids[0])}/${name}`, 'utf8')).join();
  expect(shown).toContain(hsm.settings);
  expect(shown).not.toContain(hsm.pin);
  await clock.advance(5000);
  await untilGone(pids);
});
