/** The pages on third-party controllers, as printed. Their "What is tested" sections describe this file. */
import assert from 'node:assert/strict';
import { X509Certificate, createPrivateKey } from 'node:crypto';
import { after, before, describe, it } from 'node:test';
import { call } from '../harness/cluster.mjs';
import { serveDatabaseCredentials } from '../kubernetes/database-credentials.mjs';
import { Site } from './site.mjs';

const site = new Site();
before(() => site.start());
after(() => site.stop());

async function api(method, path, body, token = 'root') {
  const response = await call(site.server.url, method, path, { token, body });
  assert.ok(response.status < 300, `${path}: ${response.status} ${JSON.stringify(response.body)}`);
  return response.body;
}

describe('External Secrets Operator', () => {
  const client = (command, name) => site.client('external-secrets', command, name);
  async function pull(spec) {
    await site.resource('ExternalSecret', 'app', { data: null, dataFrom: null, ...spec });
    return client('pull', 'app');
  }
  const value = async (remoteRef) => (await pull({ data: [{ secretKey: 'value', remoteRef }] })).value;
  before(() => site.follow('external-secrets'));

  it('reads a secret, and revokes its token', async () => {
    const tokens = async () => (await api('LIST', 'auth/token/accessors')).data.keys;
    const earlier = await tokens();
    assert.deepEqual(await client('pull', 'app'), { password: 'first-password' });
    assert.deepEqual(await tokens(), earlier);
  });

  it('reads all keys, and an earlier version', async () => {
    await api('POST', 'secret/data/shop/app', { data: { password: 'second', port: 5432 } });
    assert.deepEqual(await pull({ dataFrom: [{ extract: { key: 'shop/app' } }] }), {
      password: 'second',
      port: '5432',
    });
    assert.equal(await value({ key: 'shop/app', property: 'password', version: '1' }), 'first-password');
  });

  it('reads metadata, and finds secrets by name and tag', async () => {
    await api('POST', 'secret/data/shop/mail/smtp', { data: { key: 'k' } });
    await api('POST', 'secret/metadata/shop/mail/smtp', { custom_metadata: { team: 'web' } });
    assert.equal(await value({ key: 'shop/mail/smtp', property: 'team', metadataPolicy: 'Fetch' }), 'web');
    for (const filter of [{ name: { regexp: 'smtp' } }, { tags: { team: 'web' } }])
      assert.deepEqual(await pull({ dataFrom: [{ find: { path: 'shop', ...filter } }] }), {
        'shop/mail/smtp': '{"key":"k"}',
      });
  });

  it('distinguishes missing and deleted secrets from denied ones', async () => {
    await api('DELETE', 'secret/data/shop/mail/smtp');
    for (const key of ['shop/none', 'shop/mail/smtp']) await assert.rejects(value({ key }), /Secret does not exist/);
    await assert.rejects(value({ key: 'app' }), /permission denied/);
  });

  it('pushes a secret once, and deletes it', async () => {
    await client('push', 'webhook');
    await client('push', 'webhook');
    const { data } = await api('GET', 'secret/data/shop/pushed/webhook');
    assert.deepEqual([data.data, data.metadata.version], [{ token: 'first-token' }, 1]);
    await client('delete', 'webhook');
    await assert.rejects(api('GET', 'secret/metadata/shop/pushed/webhook'), /404/);
  });

  it('does not overwrite a secret that it did not create', async () => {
    await api('POST', 'secret/data/shop/pushed/webhook', { data: { token: 'other' } });
    await assert.rejects(client('push', 'webhook'), /not managed by external-secrets/);
  });

  it('reports a wrong audience', async () => {
    await api('POST', 'auth/kubernetes/role/shop-secrets', { audience: 'other' });
    await assert.rejects(client('pull', 'app'), /audience/);
  });
});

describe('cert-manager', () => {
  async function issue(spec) {
    await site.resource('Certificate', 'web', spec);
    const secret = await site.client('cert-manager', 'issue', 'web');
    const chain = `${secret['tls.crt']}${secret['ca.crt']}`
      .split(/(?=-----BEGIN)/)
      .map((pem) => new X509Certificate(pem));
    assert.ok(chain[0].checkPrivateKey(createPrivateKey(secret['tls.key'])));
    for (const [index, one] of chain.entries()) assert.ok(one.verify((chain[index + 1] ?? one).publicKey));
    return chain;
  }
  before(() => site.follow('cert-manager'));

  it('issues the certificate', async () => {
    const [leaf] = await issue();
    assert.equal(leaf.subjectAltName, 'DNS:web.shop.svc');
    assert.equal(Math.round((leaf.validToDate - leaf.validFromDate) / 3_600_000), 24);
  });

  for (const [algorithm, type] of Object.entries({ RSA: 'rsa', Ed25519: 'ed25519', ECDSA: 'ec' }))
    it(`signs an ${algorithm} key, with a common name and an IP address`, async () => {
      const [leaf] = await issue({ privateKey: { algorithm }, commonName: 'web.shop.svc', ipAddresses: ['127.0.0.1'] });
      assert.deepEqual(
        [leaf.publicKey.asymmetricKeyType, leaf.subject, leaf.checkIP('127.0.0.1')],
        [type, 'CN=web.shop.svc', '127.0.0.1'],
      );
    });

  it('returns the chain of an intermediate CA', async () => {
    const name = { common_name: 'Intermediate' };
    const { csr } = (await api('POST', 'pki/intermediate/generate/internal', { ...name, key_type: 'ec' })).data;
    const { certificate } = (await api('POST', 'pki/root/sign-intermediate', { ...name, csr, ttl: '1000h' })).data;
    const { data } = await api('POST', 'pki/intermediate/set-signed', { certificate });
    await api('POST', 'pki/config/issuers', { default: data.imported_issuers[0] });
    assert.deepEqual(
      (await issue()).map(({ subject }) => subject),
      ['CN=web.shop.svc', 'CN=Intermediate', 'CN=Shop CA'],
    );
  });

  it('reports a name outside the role, a wrong audience and a missing Role', async () => {
    await assert.rejects(issue({ dnsNames: ['other.test'] }), /other\.test not allowed by this role/);
    await api('POST', 'auth/kubernetes/role/shop-issuer', { audience: 'vault' });
    await assert.rejects(issue(), /audience/);
    await site.cluster.must('DELETE', '/apis/rbac.authorization.k8s.io/v1/namespaces/shop/roles/coffer-issuer');
    await assert.rejects(issue(), /cannot create resource "serviceaccounts\/token"/);
  });
});

describe('the page on Vault Secrets Operator, without the operator', () => {
  it('grants the requests that its resources describe', async (t) => {
    const database = await serveDatabaseCredentials(site.server);
    t.after(() => database.program.remove());
    await site.follow('vault-secrets-operator');
    const { mount, kubernetes } = (await site.resource('VaultAuth', 'coffer')).spec;
    const { role, serviceAccount, audiences } = kubernetes;
    const { status } = await site.cluster.must(
      'POST',
      `/api/v1/namespaces/shop/serviceaccounts/${serviceAccount}/token`,
      { body: { spec: { audiences } } },
    );
    const token = (await api('POST', `auth/${mount}/login`, { role, jwt: status.token }, '')).auth.client_token;
    await api('PUT', 'auth/token/renew-self', {}, token);
    const kv = (await site.resource('VaultStaticSecret', 'app')).spec;
    assert.equal(
      (await api('GET', `${kv.mount}/data/${kv.path}`, undefined, token)).data.data.password,
      'first-password',
    );
    const dynamic = (await site.resource('VaultDynamicSecret', 'database')).spec;
    const { lease_id } = await api('GET', `${dynamic.mount}/${dynamic.path}`, undefined, token);
    assert.equal((await api('PUT', 'sys/leases/renew', { lease_id }, token)).lease_id, lease_id);
  });
});
