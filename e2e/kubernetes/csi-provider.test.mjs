/**
 * The CSI provider as the Secrets Store CSI driver calls it: over its socket, for pods whose tokens the driver sends. The
 * server is a real one; pods log in by its `jwt` method, which takes such tokens without a cluster.
 */
import assert from 'node:assert/strict';
import { X509Certificate, createPrivateKey, generateKeyPairSync, sign } from 'node:crypto';
import { mkdirSync, mkdtempSync, rmSync, statSync, symlinkSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import { ServerProcess, call, startDevServer } from '../harness/cluster.mjs';
import { DRIVERS, buildCsiClient, mountVolume } from './csi-client.mjs';
import { skipWithoutGo } from '../plugins/programs.mjs';
import { eventually, freePort, root } from '../harness/program.mjs';

const INVALID_ARGUMENT = 3;
const NOT_FOUND = 5;
const PERMISSION_DENIED = 7;

/** The class of a well-known tutorial, as printed, but for the address. */
const OBJECTS = `- objectName: "database-password"
  secretPath: "secret/data/myapp/config"
  secretKey: "database_password"
- objectName: "api-key"
  secretPath: "secret/data/myapp/config"
  secretKey: "api_key"
`;

buildCsiClient();

describe('the CSI provider', { skip: skipWithoutGo }, () => {
  const { privateKey, publicKey } = generateKeyPairSync('ec', { namedCurve: 'P-256' });
  let folder;
  let server;
  let provider;
  let socket;

  /** A token as the API server makes it for a pod. */
  function tokenFor(account, audience = 'vault') {
    const part = (value) => Buffer.from(JSON.stringify(value)).toString('base64url');
    const now = Math.floor(Date.now() / 1000);
    const sub = `system:serviceaccount:default:${account}`;
    const text = `${part({ alg: 'ES256' })}.${part({ sub, aud: [audience], iat: now, nbf: now, exp: now + 600 })}`;
    return `${text}.${sign('sha256', Buffer.from(text), { key: privateKey, dsaEncoding: 'ieee-p1363' }).toString('base64url')}`;
  }

  const ask = async (method, path, body) => {
    const answer = await call(server.url, method, path, { token: 'root', body });
    assert.ok(answer.status < 300, `${path}: ${JSON.stringify(answer.body)}`);
    return answer.body;
  };

  /** What the driver sends for a volume of a pod. */
  function mount(parameters = {}, { uid = 'uid-1', account = 'myapp', driver } = {}) {
    const tokens = { vault: { token: tokenFor(account), expirationTimestamp: '2040-01-01T00:00:00Z' } };
    const attributes = {
      vaultAddress: server.url,
      vaultAuthMountPath: 'jwt',
      roleName: 'myapp',
      objects: OBJECTS,
      'csi.storage.k8s.io/pod.name': 'myapp-1',
      'csi.storage.k8s.io/pod.uid': uid,
      'csi.storage.k8s.io/pod.namespace': 'default',
      'csi.storage.k8s.io/serviceAccount.name': account,
      'csi.storage.k8s.io/serviceAccount.tokens': JSON.stringify(tokens),
      ...parameters,
    };
    return mountVolume(socket, attributes, { driver });
  }

  const refusal = async (...given) => {
    const error = await mount(...given).then(
      () => assert.fail('it was mounted'),
      (failure) => failure,
    );
    return [error.code, error.details];
  };

  before(async () => {
    folder = mkdtempSync(join(tmpdir(), 'coffer-csi-'));
    server = await startDevServer();
    await ask('POST', 'secret/data/myapp/config', {
      data: { database_password: 'hunter2', api_key: 'k-1', port: 5432, der: 'AAEC' },
    });
    await ask('POST', 'sys/policies/acl/myapp', { policy: 'path "secret/data/myapp/*" { capabilities = ["read"] }' });
    await ask('POST', 'sys/policies/acl/pki', { policy: 'path "pki/issue/*" { capabilities = ["update"] }' });
    await ask('POST', 'sys/mounts/pki', { type: 'pki' });
    await ask('POST', 'pki/root/generate/internal', { common_name: 'root', key_type: 'ec', ttl: '48h' });
    const role = { allow_any_name: true, key_type: 'ec', ttl: '2h' };
    await ask('POST', 'pki/roles/web', role);
    await ask('POST', 'pki/roles/leased', { ...role, generate_lease: true });
    await ask('POST', 'sys/auth/jwt', { type: 'jwt' });
    await ask('POST', 'auth/jwt/config', {
      jwt_validation_pubkeys: [publicKey.export({ type: 'spki', format: 'pem' })],
    });
    await ask('POST', 'auth/jwt/role/myapp', {
      role_type: 'jwt',
      user_claim: 'sub',
      bound_audiences: ['vault'],
      bound_subject: 'system:serviceaccount:default:myapp',
      token_policies: ['myapp', 'pki'],
    });
    socket = join(folder, 'vault.sock');
    const health = `127.0.0.1:${await freePort()}`;
    provider = new ServerProcess(
      [join(root, 'apps/csi-provider/bin/coffer-csi-provider'), `--endpoint=${socket}`, `--health-addr=${health}`],
      join(folder, 'provider.log'),
      { HOME: folder, KUBECONFIG: join(folder, 'none') },
    );
    await eventually('the provider is ready', async () => (await fetch(`http://${health}/health/ready`)).ok);
    assert.equal(statSync(socket).mode & 0o077, 0, 'others could ask as any pod');
  });

  after(async () => {
    await provider?.end();
    await server?.stop();
    rmSync(folder, { recursive: true, force: true });
  });

  for (const driver of Object.keys(DRIVERS))
    it(`gives the files of a class to drivers ${driver}`, async () => {
      const { version, files } = await mount({}, { driver });
      assert.equal(version, 'v1alpha1');
      assert.deepEqual(
        files.map(({ path, mode, contents }) => [path, mode, contents.toString()]),
        [
          ['database-password', 0o644, 'hunter2'],
          ['api-key', 0o644, 'k-1'],
        ],
      );
    });

  it('transfers requests and files that span many HTTP/2 frames', async () => {
    const value = 'x'.repeat(500_000);
    await ask('POST', 'secret/data/myapp/large', { data: { value } });
    const objects = '- {objectName: large, secretPath: secret/data/myapp/large, secretKey: value}';
    const { files } = await mount({ objects, 'csi.storage.k8s.io/padding': value });
    assert.equal(files[0].contents.toString(), value);
  });

  const keyPair = (secretArgs, secretPath = 'pki/issue/web') => ({
    objects: JSON.stringify(
      [
        { objectName: 'crt', secretKey: 'certificate', secretArgs: { common_name: 'a.test', ttl: '1h' } },
        { objectName: 'key', secretKey: 'private_key', secretArgs },
      ].map((object) => ({ ...object, secretPath, method: 'PUT' })),
    ),
  });

  for (const secretArgs of [{ ttl: '1h', common_name: 'a.test' }, { common_name: 'a.test' }, undefined])
    it(`mounts one key pair if the key's secretArgs are ${JSON.stringify(secretArgs)}`, async () => {
      const [certificate, key] = (await mount(keyPair(secretArgs))).files;
      assert.ok(new X509Certificate(certificate.contents).checkPrivateKey(createPrivateKey(key.contents)));
    });

  it('warns of keys from different responses, and of a lease that is not renewable', async () => {
    assert.doesNotMatch(provider.log, /different responses|lease/);
    await mount(keyPair({ common_name: 'b.test' }, 'pki/issue/leased'));
    assert.match(provider.log, /crt and key come from different responses/);
    assert.match(provider.log, /crt: the lease of pki\/issue\/leased expires in \d+ s and is not renewable/);
  });

  it('gives values of other kinds, other encodings, modes, and whole answers', async () => {
    const secret = 'secretPath: secret/data/myapp/config';
    const objects = [
      `- {objectName: port, ${secret}, secretKey: port, filePermission: 0400}`,
      `- {objectName: der, ${secret}, secretKey: der, encoding: base64}`,
      `- {objectName: all.json, ${secret}}`,
    ].join('\n');
    const [port, der, all] = (await mount({ objects })).files;
    assert.deepEqual([port.mode, port.contents.toString()], [0o400, '5432']);
    assert.deepEqual([...der.contents], [0, 1, 2]);
    assert.equal(JSON.parse(all.contents).data.data.api_key, 'k-1');
  });

  it('logs in once for a pod, and again where its token has ended', async () => {
    const logins = async () => (await ask('LIST', 'auth/token/accessors')).data.keys.length;
    await mount({}, { uid: 'uid-2' });
    const count = await logins();
    await mount({}, { uid: 'uid-2' });
    assert.equal(await logins(), count);
    await mount({}, { uid: 'uid-3' });
    assert.equal(await logins(), count + 1, 'another pod has a token of its own');
    for (const accessor of (await ask('LIST', 'auth/token/accessors')).data.keys) {
      const { data } = await ask('POST', 'auth/token/lookup-accessor', { accessor });
      if (data.path === 'auth/jwt/login') await ask('POST', 'auth/token/revoke-accessor', { accessor });
    }
    assert.equal((await mount({}, { uid: 'uid-2' })).files.length, 2);
  });

  it('says what is wrong, as the events of a pod show it', async () => {
    assert.deepEqual(await refusal({ roleName: '' }), [
      INVALID_ARGUMENT,
      'roleName: expected the role that pods log in with, got none',
    ]);
    const object = (member) => ({ objects: `- {objectName: a, ${member}}` });
    const [absent, said] = await refusal(object('secretPath: secret/data/myapp/none'));
    assert.equal(absent, NOT_FOUND);
    assert.match(said, /^a: no secret exists at secret\/data\/myapp\/none/);
    const [noKey, keys] = await refusal(object('secretPath: secret/data/myapp/config, secretKey: none'));
    assert.equal(noKey, NOT_FOUND);
    assert.match(keys, /has no key "none"; its keys are database_password, api_key/);
    const [denied, why] = await refusal(object('secretPath: secret/data/other/config'));
    assert.equal(denied, PERMISSION_DENIED);
    assert.match(why, /role "myapp" may not read secret\/data\/other\/config/);
    const [noRole, role] = await refusal({ roleName: 'none' }, { uid: 'uid-4' });
    assert.equal(noRole, INVALID_ARGUMENT);
    assert.match(role, /role not found: auth\/jwt\/role\/none does not exist/);
  });

  it('reads no file of TLS that has no end, and takes a folder as Kubernetes mounts it', async () => {
    const vaultAddress = `https://127.0.0.1:${await freePort()}`;
    const pair = { vaultTLSClientCertPath: '/dev/null', vaultTLSClientKeyPath: '/dev/null' };
    for (const files of [{ vaultCACertPath: '/dev/null' }, { vaultCACertPath: '/proc/self/status' }, pair]) {
      const [code, said] = await refusal({ vaultAddress, ...files });
      assert.equal(code, INVALID_ARGUMENT);
      assert.match(said, new RegExp(`^${Object.keys(files)[0]}: expected PEM in plain files`));
    }
    const volume = join(folder, 'volume');
    mkdirSync(join(volume, '..2040'), { recursive: true });
    symlinkSync('..2040', join(volume, '..data'));
    assert.match((await refusal({ vaultAddress, vaultCADirectory: volume }))[1], /connection refused/);
  });

  it('gives nothing to a pod of another account, and writes no secret to its log', async () => {
    const [code] = await refusal({}, { uid: 'uid-5', account: 'stranger' });
    assert.ok([INVALID_ARGUMENT, PERMISSION_DENIED].includes(code), String(code));
    assert.doesNotMatch(provider.log, /hunter2|eyJ/);
  });
});
