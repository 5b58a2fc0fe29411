import { createHash, generateKeyPairSync, verify } from 'node:crypto';
import { readFileSync, readdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { systemClock } from '@coffer/kernel';
import { NEVER_ABORTED } from '@coffer/sdk';
import type { KeyService, SigningHost, SigningService } from '@coffer/sdk';
import { openSeal } from '../options.fixture.ts';
import { pkcs11 } from './pkcs11.seal.ts';
import { pkcs11Signer } from './pkcs11.signer.ts';
import { proxyToken } from './proxy-token.fixture.ts';

const { hsm, library, logins, reportFinalTry } = proxyToken();
hsm.addKey('aes', '01', 'aes');
hsm.tool('--keypairgen', '--key-type=rsa:2048', '--label=always', '--id=02', '--always-auth');

const token = { token_label: hsm.label, pin: hsm.pin };
const text = Buffer.from('x');
const opened: { close(): void }[] = [];
afterEach(() => opened.splice(0).forEach((service) => service.close()));

async function seal(options: Record<string, string> = {}): Promise<KeyService> {
  const stanza = { ...token, lib: library, key_label: 'aes', rsa_oaep_hash: 'sha1', ...options };
  const service = await openSeal(pkcs11, stanza);
  opened.push(service);
  return service;
}

function signer(settings: Record<string, string> = {}, block = {}): SigningService {
  const acquireLogin: SigningHost['acquireLogin'] = async () => ({ pin: 'allowed', release: async () => false });
  const fields = { ...token, library: 'hsm', mechanism: '1', key_label: 'always', ...settings };
  const host = { clock: systemClock, acquireLogin } as SigningHost;
  const service = pkcs11Signer(fields, { hsm: { library, ...block } }).open(host, true);
  opened.push(service);
  return service;
}

async function decrypts(service: KeyService): Promise<boolean> {
  const { ciphertext } = await service.encrypt(text, NEVER_ABORTED);
  return text.equals(await service.decrypt(ciphertext, NEVER_ABORTED));
}

async function signs(service: SigningService): Promise<boolean> {
  const found = await service.find(undefined, NEVER_ABORTED);
  if (!found) return false;
  const digest = createHash('sha256').update(text).digest();
  const signature = await service.sign(digest, { hash: 'sha256', padding: 'pkcs1v15' }, found, NEVER_ABORTED);
  const key = Buffer.from(found.publicKey, 'base64');
  return verify('sha256', text, { key, format: 'der', type: 'spki' }, signature);
}

/** Imports a new key pair. A half without a label is left out. */
function importPair(type: 'rsa' | 'ec', id: string, labels: { privkey?: string; pubkey?: string }): void {
  const { privateKey, publicKey } =
    type === 'rsa'
      ? generateKeyPairSync(type, { modulusLength: 2048 })
      : generateKeyPairSync(type, { namedCurve: 'P-256' });
  writeFileSync(join(hsm.folder, 'privkey'), privateKey.export({ format: 'der', type: 'pkcs8' }));
  writeFileSync(join(hsm.folder, 'pubkey'), publicKey.export({ format: 'der', type: 'spki' }));
  for (const [half, label] of Object.entries(labels))
    hsm.tool('--write-object', join(hsm.folder, half), '--type', half, '--label', label, '--id', id);
}

/** The files whose `EVP_` functions SoftHSM calls during `use`. */
async function opensslsOf(name: string, use: () => Promise<unknown>): Promise<readonly unknown[]> {
  Object.assign(process.env, { LD_DEBUG: 'bindings', LD_DEBUG_OUTPUT: join(hsm.folder, name) });
  await use().finally(() => delete process.env.LD_DEBUG);
  const logs = readdirSync(hsm.folder).filter((file) => file.startsWith(name));
  const log = logs.map((file) => readFileSync(join(hsm.folder, file), 'utf8')).join('');
  return [...new Set(log.matchAll(/libsofthsm2.* to (\S+) .* `EVP_/g).map(([, target]) => target))];
}

it.each([
  ['the library', hsm.library],
  ['a library that it loads', library],
])("binds %s to its own OpenSSL, and not to Node's", async (name, lib) => {
  const targets = await opensslsOf(name, async () => decrypts(await seal({ lib })));
  expect(targets).toEqual([expect.stringContaining('libcrypto')]);
});

it.each([
  ['a seal', async () => decrypts(await seal({ hide_node_symbols: 'false' }))],
  ['a managed key', () => signs(signer({}, { hidesNodeSymbols: false }))],
])("leaves Node's symbols to %s with hide_node_symbols = false", async (name, use) => {
  expect(await opensslsOf(name, use)).toContain(process.execPath);
});

describe('AES-GCM', () => {
  it('uses the IV of a token that generates it', async () => {
    process.env.PROXY_MODE = 'generated-iv';
    expect(await decrypts(await seal())).toBe(true);
  });

  it('returns no ciphertext if the IV stays zero', async () => {
    process.env.PROXY_MODE = 'zero-iv';
    await expect((await seal()).encrypt(text, NEVER_ABORTED)).rejects.toThrow('generated no IV');
  });
});

it('opens read-write sessions with force_rw_session', async () => {
  process.env.PROXY_MODE = 'read-write';
  await expect(decrypts(await seal())).rejects.toThrow('C_OpenSession');
  expect(await decrypts(await seal({ force_rw_session: 'true' }))).toBe(true);
  expect(await signs(signer({ force_rw_session: 'true' }))).toBe(true);
});

it('finds all objects of a token that returns one at a time', async () => {
  process.env.PROXY_MODE = 'one-object';
  for (const id of ['10', '11']) importPair('rsa', id, { privkey: 'twice' });
  await expect(signs(signer({ key_label: 'twice' }))).rejects.toThrow('more than one private key');
  await expect(decrypts(await seal({ key_label: 'twice' }))).rejects.toThrow('more than one private RSA key');
});

describe('the public key', () => {
  const ec = (label: string): SigningService => signer({ key_label: label, mechanism: '0x1041' });
  const rsa = (label: string) => seal({ key_label: label, disable_software_encryption: 'true' });

  it("is found by the private key's ID, before another one with its label", async () => {
    importPair('ec', '20', { privkey: 'ca-priv', pubkey: 'ca-pub' });
    importPair('ec', '21', { pubkey: 'ca-priv' });
    importPair('rsa', '20', { privkey: 'seal-priv', pubkey: 'seal-pub' });
    expect(await signs(ec('ca-priv'))).toBe(true);
    expect(await decrypts(await rsa('seal-priv'))).toBe(true);
  });

  it('is found by its label if pairs share an ID', async () => {
    for (const label of ['first', 'second']) importPair('ec', '22', { privkey: label, pubkey: label });
    expect(await signs(ec('second'))).toBe(true);
  });

  it('supplies the exponent that a private key lacks', async () => {
    process.env.PROXY_MODE = 'few-attributes';
    importPair('rsa', '24', { privkey: 'few', pubkey: 'few' });
    expect(await signs(signer({ key_label: 'few' }))).toBe(true);
    expect(await decrypts(await seal({ key_label: 'few' }))).toBe(true);
  });

  it('of another pair encrypts nothing', async () => {
    for (const half of ['privkey', 'pubkey']) importPair('rsa', '23', { [half]: 'mixed' });
    await expect((await rsa('mixed')).encrypt(text, NEVER_ABORTED)).rejects.toThrow('another key pair');
  });
});

describe('a key with CKA_ALWAYS_AUTHENTICATE', () => {
  it('signs and decrypts after a context-specific login', async () => {
    const service = signer();
    expect([await signs(service), await signs(service)]).toEqual([true, true]);
    expect(await decrypts(await seal({ key_label: 'always' }))).toBe(true);
    expect(logins()).toBe('12212');
  });

  it('tries a PIN once that was changed during the session', async () => {
    process.env.PROXY_MODE = 'changed-pin';
    const [signing, sealing] = [signer(), await seal({ key_label: 'always' })];
    for (const use of [() => signs(signing), () => decrypts(sealing)])
      for (let round = 0; round < 2; round++) await expect(use()).rejects.toThrow('CKR_PIN_INCORRECT');
    expect(logins()).toBe('1212');
  });

  it('does not use the last attempt during a session', async () => {
    const service = signer();
    await signs(service);
    reportFinalTry();
    await expect(signs(service)).rejects.toThrow('would lock the token');
    expect(logins()).toBe('12');
  });
});

it('uses the last attempt only with allow_final_pin_attempt', async () => {
  reportFinalTry();
  await expect(decrypts(await seal())).rejects.toMatchObject({ reason: 'CKF_USER_PIN_FINAL_TRY' });
  await expect(signs(signer())).rejects.toThrow('allow_final_pin_attempt');
  expect(logins()).toBe('');
  expect(await decrypts(await seal({ allow_final_pin_attempt: 'true' }))).toBe(true);
  expect(await signs(signer({ allow_final_pin_attempt: 'true' }))).toBe(true);
});
