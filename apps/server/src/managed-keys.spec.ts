import { X509Certificate, constants, createHash, generateKeyPairSync, verify } from 'node:crypto';
import { AzureSigning, GoogleSigning, SoftHsm } from '@coffer/testing/clouds';
import { askedNode } from './asked-node.fixture.ts';
import type { Data } from './whole-node.fixture.ts';

const hsm = new SoftHsm();
const [azure, google] = [new AzureSigning(), new GoogleSigning()];
let node: Awaited<ReturnType<typeof askedNode>>;

const KEYS = 'sys/managed-keys';
const token = { library: 'HSM', token_label: hsm.label, pin: hsm.pin, any_mount: true };
const EC = { ...token, mechanism: '0x1041', curve: 'P256', allow_generate_key: true };
const RSA = { ...token, mechanism: '0x0001', key_bits: 2048, allow_generate_key: true };
const AWS = { kms_key: 'a', key_type: 'RSA', region: 'eu-west-1', access_key: 'id', secret_key: 'canary' };
const ofAzure = (name: string, more: Data): Data => ({
  ...{ tenant_id: 'tenant', client_id: 'application', client_secret: azure.clientSecret, endpoint: azure.url },
  ...{ vault_name: 'name', key_name: name, allow_generate_key: true, any_mount: true, ...more },
});
const input = btoa('message');

const read = (path: string) => node.done(path, {}, 'read');
const mount = (path: string, type: string) => node.done(`sys/mounts/${path}`, { type });
const ofType = (name: string) => ({ type: 'managed_key', managed_key_name: name });

async function fails(path: string, data: Data, text: string, status = 400): Promise<void> {
  const response = await node.ask('update', path, data);
  expect(response).toMatchObject({ status, errors: expect.stringContaining(text) });
  expect(response.errors).not.toContain('canary');
}

/** A managed key, and a transit key of the same name. */
async function addKey(type: string, name: string, settings: Data): Promise<void> {
  await node.done(`${KEYS}/${type}/${name}`, { any_mount: true, ...settings });
  await node.done(`transit/keys/${name}`, ofType(name));
}

beforeAll(async () => {
  await Promise.all([azure.open(), google.open()]);
  Object.assign(process.env, { SOFTHSM2_CONF: hsm.settings, AZURE_AUTHORITY_HOST: azure.url });
  node = await askedNode(undefined, { hsm: { library: hsm.library } });
  for (const type of ['transit', 'pki', 'ssh']) await mount(type, type);
  await node.done('sys/namespaces/red');
  await addKey('pkcs11', 'ec', { ...EC, key_label: 'ec' });
  await addKey('pkcs11', 'rsa', { ...RSA, key_label: 'rsa' });
});
afterAll(async () => {
  await Promise.all([node.close(), azure.close(), google.close()]);
  hsm.remove();
});

describe('each provider', () => {
  it.each<[string, string, number, string, () => Data]>([
    ['pkcs11', 'p384', 384, '', () => ({ ...EC, key_id: '0x0384', curve: 'P384' })],
    ['pkcs11', 'p521', 512, '', () => ({ ...EC, key_label: 'p521', curve: 'P-521' })],
    ['pkcs11', 'pkcs1', 384, 'pkcs1v15', () => ({ ...RSA, key_label: 'rsa' })],
    ['pkcs11', 'pss', 512, 'pss', () => ({ ...RSA, key_label: 'rsa', mechanism: '0x000D' })],
    ['azurekeyvault', 'azure-ec', 512, '', () => ofAzure('ec', { key_type: 'EC-HSM', curve: 'P521' })],
    ['azurekeyvault', 'azure-rsa', 256, 'pss', () => ofAzure('rsa', { key_type: 'RSA-HSM', key_bits: '2048' })],
    ['gcpckms', 'google-ec', 384, '', () => google.settings('ec', 'ec_sign_p384_sha384')],
    ['gcpckms', 'google-pss', 256, 'pss', () => google.settings('pss', 'rsa_sign_pss_2048_sha256')],
  ])('%s signs for transit and PKI with %s', async (type, name, bits, padding, settings) => {
    await addKey(type, name, settings());
    await node.done(`${KEYS}/${type}/${name}/test/sign`);
    const { public_key: pem, UUID } = await read(`${KEYS}/${type}/${name}`);
    const hash = `sha${String(bits)}`;
    const options = { hash_algorithm: `sha2-${String(bits)}`, signature_algorithm: padding };
    const prehashed = { prehashed: true, input: createHash(hash).update('message').digest('base64') };
    for (const [form, dsaEncoding] of [
      ['asn1', 'der'],
      ['jws', 'ieee-p1363'],
    ] as const)
      for (const sent of [{ input }, prehashed]) {
        const fields = { ...options, ...sent, marshaling_algorithm: form };
        const { signature } = await node.done(`transit/sign/${name}`, fields);
        const key = {
          key: String(pem),
          dsaEncoding,
          ...(padding === 'pss' && { padding: constants.RSA_PKCS1_PSS_PADDING }),
        };
        expect(verify(hash, Buffer.from('message'), key, Buffer.from(String(signature).slice(9), 'base64'))).toBe(true);
        expect(await node.done(`transit/verify/${name}`, { ...fields, signature })).toEqual({ valid: true });
      }
    await mount(name, 'pki');
    const root = await node.done(`${name}/root/generate/kms`, { managed_key_id: UUID, common_name: 'CA' });
    expect(await read(`${name}/key/default`)).toMatchObject({ managed_key_id: UUID, managed_key_name: name });
    expect((await read(`${name}/cert/crl`)).certificate).toContain('X509 CRL');
    const { csr } = await node.done(`transit/keys/${name}/csr`);
    const signed = await node.done(`${name}/root/sign-intermediate`, { csr, common_name: 'Sub' });
    const { publicKey } = new X509Certificate(String(root.certificate));
    expect(publicKey.export({ format: 'pem', type: 'spki' })).toBe(pem);
    expect(new X509Certificate(String(signed.certificate)).verify(publicKey)).toBe(true);
  });

  it('generates a key once for concurrent requests', async () => {
    await node.done(`${KEYS}/azurekeyvault/once`, ofAzure('once', { key_type: 'EC', curve: 'P256' }));
    await Promise.all(['a', 'b', 'c'].map((name) => node.done(`transit/keys/once-${name}`, ofType('once'))));
    expect(azure.asked.filter((call) => call === 'POST /keys/once/create')).toHaveLength(1);
  });

  it('keeps its version when Azure rotates the key', async () => {
    await addKey('azurekeyvault', 'rotated', ofAzure('rotated', { key_type: 'EC', curve: 'P256' }));
    azure.addVersion('rotated', 256);
    await node.done('transit/sign/rotated', { input });
    expect(azure.asked.at(-1)).toBe('POST /keys/rotated/v1/sign');
  });
});

describe('sys/managed-keys', () => {
  it('redacts credentials, and keeps them when a read is written back', async () => {
    const key = await read(`${KEYS}/pkcs11/ec`);
    expect(key).toMatchObject({ pin: 'redacted', mechanism: 4161, type: 'pkcs11', usages: ['sign', 'verify'] });
    await node.done(`${KEYS}/pkcs11/ec`, key);
    expect(await read(`${KEYS}/pkcs11/ec`)).toEqual(key);
    await node.done(`${KEYS}/pkcs11/ec/test/sign`);
  });

  it.each([true, false])('returns allow_final_pin_attempt=%s as written', async (allow_final_pin_attempt) => {
    await node.done(`${KEYS}/pkcs11/ec`, { allow_final_pin_attempt });
    expect(await read(`${KEYS}/pkcs11/ec`)).toMatchObject({ allow_final_pin_attempt });
  });

  it('stores a slot beyond 2^53, also if the token cannot be reached', async () => {
    await node.done(`${KEYS}/pkcs11/far`, { ...EC, key_label: 'a', slot: '2305843009213693953' });
    expect(await read(`${KEYS}/pkcs11/far`)).toMatchObject({ slot: '2305843009213693953', public_key: '' });
  });

  it.each<[string, Data, string]>([
    ['pkcs11', { library: hsm.library }, 'library:'],
    ['pkcs11', { library: 'constructor' }, 'library:'],
    ['pkcs11', { pin: '' }, 'pin is required'],
    ['pkcs11', { slot: '-1' }, 'slot:'],
    ['pkcs11', { key_label: '' }, 'key_label or key_id'],
    ['pkcs11', { key_id: 'xyz' }, 'key_id:'],
    ['pkcs11', { mechanism: '0x1087' }, 'mechanism:'],
    ['pkcs11', { curve: '' }, 'curve is required'],
    ['pkcs11', { curve: 'P384' }, 'with 256 bits, but'],
    ['pkcs11', { key_label: 'rsa' }, 'of type rsa'],
    ['pkcs11', { max_parallel: -1 }, 'max_parallel:'],
    ['pkcs11', { usages: 'fly' }, 'usages:'],
    ['awskms', { key_bits: 1024 }, 'key_bits:'],
    ['awskms', { secret_key: '' }, 'set together'],
    ['gcpckms', { credentials: '/etc/key.json' }, 'credentials: expected'],
    [
      'gcpckms',
      { credentials: '{"type":"authorized_user","client_id":"a","client_secret":"b","refresh_token":"c"}' },
      'of a service account',
    ],
    ['gcpckms', { key_ring: '..' }, 'key_ring:'],
  ])('rejects %s with %j, and stores nothing', async (type, change, text) => {
    const valid = { pkcs11: { ...EC, key_label: 'ec' }, awskms: AWS, gcpckms: google.settings('a') }[type];
    await fails(`${KEYS}/${type}/bad`, { ...valid, ...change }, text);
    expect((await node.ask('read', `${KEYS}/${type}/bad`)).status).toBe(404);
  });

  it('has unique names across types', () => fails(`${KEYS}/awskms/ec`, AWS, 'of type pkcs11 has this name'));

  it('tries a wrong PIN once, by label or by slot', async () => {
    const wrong = { ...EC, key_label: 'ec', pin: 'wrong-canary' };
    await fails(`${KEYS}/pkcs11/ec`, wrong, 'C_Login returned CKR_PIN_INCORRECT');
    await fails(`${KEYS}/pkcs11/other`, { ...wrong, token_label: '', slot: hsm.slot }, 'rejected this PIN before');
    await node.done('transit/sign/ec', { input });
  });

  it('needs sudo for PKCS#11, and the credential for a new endpoint', async () => {
    const writer = await node.tokenWith(`path "${KEYS}/*" { capabilities = ["create", "update"] }`);
    expect((await node.ask('update', `${KEYS}/pkcs11/new`, EC, writer)).status).toBe(403);
    expect((await node.ask('update', `${KEYS}/gcpckms/moved`, google.settings('a'), writer)).status).toBe(204);
    const { errors } = await node.ask('update', `${KEYS}/gcpckms/moved`, { endpoint: azure.url }, writer);
    expect(errors).toContain('credentials must be sent again');
  });

  it("gives a namespace its own cloud keys, but no token, no key of its parent and not the server's identity", async () => {
    await node.done('red/sys/mounts/transit', { type: 'transit' });
    await fails(`red/${KEYS}/pkcs11/a`, EC, 'only in the root namespace');
    await fails('red/transit/keys/a', ofType('ec'), 'no such managed key');
    await fails(`red/${KEYS}/awskms/a`, { ...AWS, access_key: '', secret_key: '' }, "server's identity");
    await fails(`red/${KEYS}/gcpckms/a`, { ...google.settings('a'), credentials: '' }, "server's identity");
    await fails(
      `red/${KEYS}/azurekeyvault/a`,
      ofAzure('a', { key_type: 'EC', client_secret: '' }),
      "server's identity",
    );
    await fails('sys/remount', { from: 'transit', to: 'red/other' }, 'cannot leave its namespace');
    await node.done(`red/${KEYS}/gcpckms/ec`, { ...google.settings('red'), any_mount: true });
    await node.done('red/transit/keys/a', ofType('ec'));
    await node.done('red/transit/sign/a', { input });
  });

  it('checks mount and usage at each use', async () => {
    await addKey('pkcs11', 'limited', { ...EC, key_label: 'ec' });
    await node.done(`${KEYS}/pkcs11/limited`, { any_mount: false });
    await fails('transit/sign/limited', { input }, 'allowed_managed_keys');
    await fails('ssh/config/ca', { managed_key_name: 'limited' }, 'allowed_managed_keys');
    await node.done('sys/mounts/transit/tune', { allowed_managed_keys: 'limited' });
    const { signature } = await node.done('transit/sign/limited', { input });
    await node.done(`${KEYS}/pkcs11/limited`, { usages: 'encrypt' });
    await fails('transit/sign/limited', { input }, 'do not include sign');
    await fails('transit/verify/limited', { input, signature }, 'do not include verify');
  });

  it('deletes a key only when no mount uses it', async () => {
    const path = `${KEYS}/pkcs11/used`;
    await node.done(path, { ...EC, key_label: 'ec' });
    await mount('user', 'pki');
    for (const [create, remove] of [
      ['ssh/config/ca', 'ssh/config/ca'],
      ['user/keys/generate/kms', 'sys/mounts/user'],
    ] as const) {
      await node.done(create, { managed_key_name: 'used' });
      expect((await node.ask('delete', path)).errors).toContain('is in use by');
      await node.done(remove, {}, 'delete');
    }
    await node.done(path, {}, 'delete');
    expect((await node.done(`${KEYS}/pkcs11/`, {}, 'list')).keys).not.toContain('used');
    await node.done('transit/sign/ec', { input });
  });

  it('rejects a label that is repointed or ambiguous, and never generates a key twice', async () => {
    const path = `${KEYS}/pkcs11/label`;
    await addKey('pkcs11', 'label', { ...EC, key_label: 'label' });
    const before = await read(path);
    await fails(path, { key_label: 'ec' }, 'does not match the pinned public key');
    await fails(path, { key_label: 'none' }, 'no key was found');
    await fails(`${KEYS}/pkcs11/rsa`, { mechanism: '0xd' }, 'cannot change');
    hsm.deleteKey('label');
    await fails('transit/keys/again', ofType('label'), 'never generated again');
    hsm.addKey('label', '71', generateKeyPairSync('ec', { namedCurve: 'P-256' }).privateKey);
    await fails('transit/sign/label', { input }, 'does not match the pinned public key');
    await fails('transit/sign/label', { input: btoa('x'.repeat(32)), prehashed: true }, 'does not match');
    await fails('pki/root/generate/kms', { managed_key_name: 'label' }, 'does not match');
    hsm.addKey('label', '72', generateKeyPairSync('ec', { namedCurve: 'P-256' }).privateKey);
    await fails('transit/sign/label', { input }, 'more than one private key');
    expect(await read(path)).toEqual(before);
  });
});

describe('engines', () => {
  it.each<[string, Data, string]>([
    ['pki/root/generate/kms', {}, 'exactly one of'],
    ['pki/intermediate/generate/kms', { managed_key_name: 'none' }, 'no such managed key'],
    ['pki/intermediate/generate/internal', { managed_key_name: 'ec' }, 'requires a path'],
    ['pki/keys/generate/exported', { managed_key_name: 'ec' }, 'requires a path'],
    ['ssh/config/ca', { managed_key_id: 'none', generate_signing_key: true }, 'no such managed key'],
    ['transit/keys/new', { managed_key_name: 'ec' }, 'requires a key of type'],
    ['transit/keys/new', { ...ofType('ec'), derived: true }, 'derived is not supported'],
    ['transit/keys/ec', {}, 'send type=managed_key'],
    ['transit/keys/ec', ofType('rsa'), 'does not use the managed key'],
    ['transit/keys/ec', { type: 'managed_key' }, 'does not use the managed key'],
    ['transit/keys/ec/rotate', {}, 'exactly one of'],
    ['transit/keys/ec/rotate', { managed_key_name: 'rsa' }, 'other versions are ecdsa-p256'],
    ['transit/keys/ec/config', { auto_rotate_period: '24h' }, 'auto_rotate_period is not'],
    ['transit/keys/ec/config', { exportable: true }, 'exportable is not'],
    ['transit/keys/ec/config', { allow_plaintext_backup: true }, 'allow_plaintext_backup is not'],
    ['transit/encrypt/rsa', { plaintext: input }, 'not supported'],
    ['transit/datakey/plaintext/rsa', {}, 'not supported'],
    ['transit/hmac/rsa', { input }, 'no HMAC key'],
    ['transit/sign/rsa', { input, salt_length: 5 }, 'salt_length:'],
    ['transit/sign/rsa', { input, hash_algorithm: 'sha1' }, 'not with sha1'],
  ])('reject %s with %j', (path, data, text) => fails(path, data, text));

  it('do not use a software copy of a managed key in its place', async () => {
    const { privateKey } = generateKeyPairSync('ec', { namedCurve: 'P-256' });
    hsm.addKey('copied', '73', privateKey);
    await node.done(`${KEYS}/pkcs11/copied`, { ...EC, key_label: 'copied' });
    await node.done('pki/keys/import', { pem_bundle: privateKey.export({ format: 'pem', type: 'pkcs8' }) });
    await fails('pki/intermediate/generate/kms', { managed_key_name: 'copied' }, 'has the same public key');
  });

  it('rotate to another managed key, and verify during an outage', async () => {
    await addKey('gcpckms', 'outage', google.settings('outage'));
    const { signature } = await node.done('transit/sign/outage', { input });
    google.mood = 'refusing';
    try {
      await fails('transit/sign/outage', { input }, 'PERMISSION_DENIED', 503);
      await node.done('transit/keys/outage/rotate', { managed_key_name: 'ec' });
      expect(await node.done('transit/sign/outage', { input })).toMatchObject({ key_version: 2 });
      expect(await node.done('transit/keys/outage', ofType('outage'))).toMatchObject({ latest_version: 2 });
      expect(await node.done('transit/verify/outage', { input, signature })).toEqual({ valid: true });
    } finally {
      google.mood = 'well';
    }
  });

  it('commit a revocation while the provider hangs', async () => {
    await node.done(`${KEYS}/gcpckms/hangs`, { ...google.settings('hangs'), any_mount: true });
    await mount('hangs', 'pki');
    await node.done('hangs/root/generate/kms', { managed_key_name: 'hangs', common_name: 'CA' });
    await node.done('hangs/roles/web', { allow_any_name: true, key_type: 'ec', ttl: '30m' });
    const { serial_number } = await node.done('hangs/issue/web', { common_name: 'a' });
    google.mood = 'silent';
    expect(await node.done('hangs/revoke', { serial_number })).toMatchObject({ state: 'revoked' });
    expect((await read(`hangs/cert/${String(serial_number)}`)).revocation_time).toBeGreaterThan(0);
  });
});
