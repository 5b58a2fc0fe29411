import { createHash, createPublicKey, verify } from 'node:crypto';
import { describeEngine, openEngine } from '@coffer/testing';
import type { OpenEngine } from '@coffer/testing';
import { dearCertificate } from '@coffer/testing/certificates';
import { KEY_TYPE_NAMES } from './keys/key-types.ts';
import { TransitEngine } from './transit.engine.ts';

const HELLO = Buffer.from('hello').toString('base64');
const DIGEST = createHash('sha256').update('hello').digest('base64');

describeEngine('transit', new TransitEngine(), {
  preparedOnce: true,
  prepare: async (engine) => {
    const open = { exportable: true, allow_plaintext_backup: true };
    await engine.update('keys/plain', open);
    await engine.update('keys/plain/config', { deletion_allowed: true, min_encryption_version: 1 });
    // Made when it is first read: an RSA key of 4,096 bits.
    await engine.read('wrapping_key');
  },
  // They need texts in base64, ciphertexts, or names that are a choice: what they answer is shown below.
  unanswered: [
    'byok-export/:destination/:source/:version?',
    'datakey/:plaintext/:name',
    'decrypt/:name',
    'encrypt/:name',
    'export/:type/:name/:version?',
    'hash',
    'hash/:urlalgorithm',
    'hmac/:name',
    'hmac/:name/:urlalgorithm',
    'import/wrapping-key',
    'keys/:name/csr',
    'keys/:name/import',
    'keys/:name/import_version',
    'keys/:name/set-certificate',
    'keys/:name/trim',
    'random/:source/:urlbytes',
    'random/:urlbytes',
    'restore',
    'restore/:name+',
    'rewrap/:name',
    'sign/:name',
    'sign/:name/:urlalgorithm',
    'verify/:name',
    'verify/:name/:urlalgorithm',
  ],
});

describe('transit', () => {
  const engines: OpenEngine[] = [];
  const open = async (): Promise<OpenEngine> => {
    const engine = await openEngine(new TransitEngine());
    engines.push(engine);
    return engine;
  };
  const ask = async (engine: OpenEngine, path: string, sent: Record<string, unknown> = {}) =>
    (await engine.update(path, sent))?.data ?? {};
  afterAll(async () => {
    for (const engine of engines) await engine.close();
  });

  it.each(['aes128-gcm96', 'aes256-gcm96', 'chacha20-poly1305', 'rsa-2048'])(
    'decrypts what %s encrypted',
    async (type) => {
      const engine = await open();
      await engine.update('keys/k', { type });
      const { ciphertext } = await ask(engine, 'encrypt/k', { plaintext: HELLO });
      await engine.update('keys/k/rotate');
      expect(await ask(engine, 'decrypt/k', { ciphertext })).toEqual({ plaintext: HELLO });
      expect(await ask(engine, 'rewrap/k', { ciphertext })).toMatchObject({ key_version: 2 });
      const changed = `${String(ciphertext).slice(0, -6)}AAAA==`;
      await expect(engine.update('decrypt/k', { ciphertext: changed })).rejects.toThrow(/failed|illegal|decode/);
    },
  );

  it('makes no pair for an import that it refuses', async () => {
    const engine = await open();
    const sent = { ciphertext: HELLO };
    await expect(engine.update('keys/k/import', sent)).rejects.toThrow(/read wrapping_key first/);
    await engine.read('wrapping_key');
    await expect(engine.update('keys/k/import', sent)).rejects.not.toThrow(/read wrapping_key first/);
  });

  it.each([
    ['ed25519', {}],
    ['ecdsa-p256', { hash_algorithm: 'sha2-384' }],
    ['ecdsa-p384', { marshaling_algorithm: 'jws' }],
    ['ecdsa-p521', { hash_algorithm: 'sha3-512' }],
    ['rsa-2048', {}],
    ['rsa-2048', { signature_algorithm: 'pkcs1v15' }],
    ['rsa-2048', { salt_length: 'hash' }],
  ])('verifies what %s signed with %j, and nothing else', async (type, options) => {
    const engine = await open();
    await engine.update('keys/k', { type });
    const { signature } = await ask(engine, 'sign/k', { input: HELLO, ...options });
    expect(await ask(engine, 'verify/k', { input: HELLO, signature, ...options })).toEqual({ valid: true });
    expect(await ask(engine, 'verify/k', { input: 'b3RoZXI=', signature, ...options })).toEqual({ valid: false });
  });

  it.each([
    ['ecdsa-p256', {}],
    ['ecdsa-p256', { marshaling_algorithm: 'jws' }],
    ['rsa-2048', {}],
    ['rsa-2048', { salt_length: 'hash' }],
    ['rsa-2048', { signature_algorithm: 'pkcs1v15' }],
  ])('signs a hash as it signs the text, with %s and %j', async (type, options) => {
    const engine = await open();
    await engine.update('keys/k', { type });
    const hashed = { input: DIGEST, prehashed: true, ...options };
    const { signature: ofHash } = await ask(engine, 'sign/k', hashed);
    expect(await ask(engine, 'verify/k', { input: HELLO, signature: ofHash, ...options })).toEqual({ valid: true });
    const { signature: ofText } = await ask(engine, 'sign/k', { input: HELLO, ...options });
    expect(await ask(engine, 'verify/k', { ...hashed, signature: ofText })).toEqual({ valid: true });
    const other = createHash('sha256').update('other').digest('base64');
    expect(await ask(engine, 'verify/k', { ...hashed, input: other, signature: ofText })).toEqual({ valid: false });
    await expect(engine.update('sign/k', { ...hashed, input: type.startsWith('rsa') ? HELLO : '' })).rejects.toThrow(
      'a hash of 32 bytes is expected',
    );
  });

  it('takes a hash of any kind for a curve, whose signatures do not say which it is', async () => {
    const engine = await open();
    await engine.update('keys/k', { type: 'ecdsa-p256' });
    const hashed = { input: createHash('sha512').update('hello').digest('base64'), prehashed: true };
    const { signature } = await ask(engine, 'sign/k', hashed);
    expect(await ask(engine, 'verify/k', { ...hashed, signature })).toEqual({ valid: true });
    expect(await ask(engine, 'verify/k', { ...hashed, signature, input: DIGEST })).toEqual({ valid: false });
  });

  it.each([
    ['some are refused', [HELLO, '!'], 207, 207],
    ['all are refused', ['!', '!'], 207, 400],
    ['none is refused', [HELLO], 207, undefined],
    ['the request names no status', [HELLO, '!'], undefined, 400],
    ['it names one that answers cannot have', [HELLO, '!'], 99, 400],
  ])('answers a batch of which %s with the status for it', async (_, texts, partial, status) => {
    const engine = await open();
    const batch = texts.map((plaintext) => ({ plaintext }));
    const sent = { batch_input: batch, ...(partial ? { partial_failure_response_code: partial } : {}) };
    expect((await engine.update('encrypt/k', sent))?.status).toBe(status);
  });

  it('says what does not fit into a signature by RSA', async () => {
    const engine = await open();
    await engine.update('keys/k', { type: 'rsa-2048' });
    await ask(engine, 'sign/k', { input: HELLO, salt_length: '222' });
    for (const hashed of [{ input: HELLO }, { input: DIGEST, prehashed: true }])
      await expect(engine.update('sign/k', { ...hashed, salt_length: '223' })).rejects.toThrow('at most 222');
    const plain = { prehashed: true, hash_algorithm: 'none', signature_algorithm: 'pkcs1v15' };
    const text = (bytes: number): string => Buffer.alloc(bytes).toString('base64');
    await ask(engine, 'sign/k', { ...plain, input: text(245) });
    await expect(engine.update('sign/k', { ...plain, input: text(246) })).rejects.toThrow('at most 245 bytes');
  });

  it.each([
    [{ latest_version: 2e9 }, 'versions are missing'],
    [{ latest_version: 1.5 }, 'must be integers'],
    [{ latest_version: '1' }, 'must be integers'],
    [{ min_decryption_version: 2 }, 'versions are missing'],
    [{ min_available_version: -4e9 }, 'must be integers'],
    [{ auto_rotate_period: 1 }, 'at least an hour'],
    [{ auto_rotate_period: 'soon' }, 'at least an hour'],
    [{ name: 'a/b' }, 'cannot be paths'],
  ])('restores no key that somebody has made up: %j', async (changed, message) => {
    const engine = await open();
    await engine.update('keys/k', { exportable: true, allow_plaintext_backup: true });
    const text = Buffer.from(String((await engine.read('backup/k'))?.data?.backup), 'base64').toString();
    const { policy, ...rest } = JSON.parse(text) as { readonly policy: object };
    const backup = Buffer.from(JSON.stringify({ policy: { ...policy, ...changed }, ...rest })).toString('base64');
    await expect(engine.update('restore', { backup, force: true })).rejects.toThrow(message);
  });

  it('knows HMAC keys by the number that they have in OpenBao, which is that of another type in Vault', async () => {
    const engine = await openEngine(new TransitEngine());
    const hmac = async (): Promise<unknown> => (await engine.update('hmac/k', { input: 'eA==' }))?.data?.hmac;
    await engine.update('keys/k', { type: 'hmac', key_size: 32, exportable: true, allow_plaintext_backup: true });
    const before = await hmac();
    const text = Buffer.from(String((await engine.read('backup/k'))?.data?.backup), 'base64').toString();
    const numbered = (number: number, from = text): string =>
      Buffer.from(from.replace('"type":11', `"type":${String(number)}`)).toString('base64');
    await engine.update('restore', { backup: numbered(10), force: true });
    expect(await hmac()).toBe(before);
    const sizeless = text.replace('"key_size":32,', '');
    const restore = (type: number) => engine.update('restore/other', { backup: numbered(type, sizeless) });
    await expect(restore(10)).rejects.toThrow('type 10 is not supported');
    await restore(11);
    expect((await engine.read('keys/other'))?.data?.type).toBe('xchacha20-poly1305');
  });

  it.each([
    ['9'.repeat(100_000), 'expected the value returned by backup/NAME'],
    [`[${'[],'.repeat(300_000)}1]`, 'expected the value returned by backup/NAME'],
    ['0', 'version 1 is not a valid rsa-2048 key'],
  ])('reads no numbers of a backup that only take time', async (number, message) => {
    const engine = await open();
    await engine.update('keys/k', { type: 'rsa-2048', exportable: true, allow_plaintext_backup: true });
    const text = Buffer.from(String((await engine.read('backup/k'))?.data?.backup), 'base64').toString();
    const backup = Buffer.from(text.replaceAll(/"Primes":\[\d+,/g, `"Primes":[${number},`)).toString('base64');
    await expect(engine.update('restore', { backup, force: true })).rejects.toThrow(message);
  });

  it('imports no key that takes long to compute with', async () => {
    const engine = await open();
    const sent = { type: 'rsa-3072', public_key: dearCertificate() };
    await expect(engine.update('keys/k/import', sent)).rejects.toThrow('public exponent is too large');
  });

  it('signs so that others can verify it', async () => {
    const engine = await open();
    const { keys } = await ask(engine, 'keys/k', { type: 'ecdsa-p256' });
    const pem = (keys as Record<string, { public_key: string }>)['1']?.public_key ?? '';
    const { signature } = await ask(engine, 'sign/k', { input: HELLO });
    const made = Buffer.from(String(signature).slice('vault:v1:'.length), 'base64');
    expect(verify('sha256', Buffer.from('hello'), createPublicKey(pem), made)).toBe(true);
  });

  it('gives equal texts equal ciphertexts where it is asked to, but not with other associated data', async () => {
    const engine = await open();
    await engine.update('keys/k', { derived: true, convergent_encryption: true });
    const encrypt = async (associated: string, context = 'Y3R4'): Promise<string> =>
      String((await ask(engine, 'encrypt/k', { plaintext: HELLO, context, associated_data: associated })).ciphertext);
    const nonce = (text: string): string =>
      Buffer.from(text.split(':')[2] ?? '', 'base64')
        .toString('hex')
        .slice(0, 24);
    const first = await encrypt('YQ==');
    expect(await encrypt('YQ==')).toBe(first);
    // One nonce with two tags would give away the key of the tags.
    expect(nonce(await encrypt('Yg=='))).not.toBe(nonce(first));
    expect(nonce(await encrypt('YQ==', 'b3RoZXI='))).not.toBe(nonce(first));
    const long = Buffer.alloc(5000).toString('base64');
    expect(await encrypt('', long)).toBe(await encrypt('', long));
  });

  it.each(KEY_TYPE_NAMES.filter((name) => !/^(rsa-[34]|ml-|slh-)/.test(name)))(
    'brings a key of type %s back from its backup',
    async (type) => {
      const engine = await open();
      const size = type === 'hmac' ? { key_size: 64 } : {};
      await engine.update('keys/k', { type, exportable: true, allow_plaintext_backup: true, ...size });
      await engine.update('keys/k/rotate');
      const { hmac } = await ask(engine, 'hmac/k', { input: HELLO });
      const pair = !/aes|chacha|hmac/.test(type);
      const { signature } = pair ? await ask(engine, 'sign/k', { input: HELLO }) : {};
      const backup = (await engine.read('backup/k'))?.data?.backup;
      const other = await open();
      await other.update('restore/came', { backup });
      expect(await ask(other, 'verify/came', { input: HELLO, hmac })).toEqual({ valid: true });
      if (pair) expect(await ask(other, 'verify/came', { input: HELLO, signature })).toEqual({ valid: true });
      if (pair) expect((await ask(other, 'sign/came', { input: HELLO })).key_version).toBe(2);
    },
  );

  it('rotates keys when it is time to', async () => {
    const engine = await open();
    await engine.update('keys/k', { auto_rotate_period: '1h' });
    await engine.clock.advance(2 * 3_600_000);
    await engine.idle();
    expect((await engine.read('keys/k'))?.data?.latest_version).toBe(3);
    await engine.update('keys/k/config', { auto_rotate_period: 0 });
    await engine.clock.advance(9 * 3_600_000);
    expect((await engine.read('keys/k'))?.data?.latest_version).toBe(3);
  });

  it('uses no key that was deleted softly', async () => {
    const engine = await open();
    const { ciphertext } = await ask(engine, 'encrypt/k', { plaintext: HELLO });
    await engine.delete('keys/k/soft-delete');
    await expect(engine.update('decrypt/k', { ciphertext })).rejects.toThrow('soft-deleted');
    await engine.update('keys/k/soft-delete-restore');
    expect(await ask(engine, 'decrypt/k', { ciphertext })).toEqual({ plaintext: HELLO });
  });
});
