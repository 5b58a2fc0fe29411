/**
 * The requests that hashicorp/vault-action 3.4.0 was seen to send, and the fields that it reads. The action is in no
 * package registry, so only the workflow `vault-action.yml` runs it.
 */
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { TestIssuer } from '../../libs/testing/dist/issuer/index.js';
import { must, startDevServer } from '../harness/cluster.mjs';

describe('the requests of vault-action', () => {
  let server;
  let issuer;
  before(async () => {
    [server, issuer] = await Promise.all([startDevServer(), TestIssuer.open()]);
    await must(server, 'POST', 'sys/namespaces/team', {});
  });
  after(async () => {
    issuer?.close();
    await server?.stop();
  });

  for (const namespace of ['', 'team']) {
    // The action sends this header even if it is empty.
    const headers = { 'X-Vault-Namespace': namespace, 'Accept-Encoding': 'gzip, deflate, br' };
    const write = (path, body) => must(server, 'POST', path, body, { headers });
    const send = (path, more, body) =>
      fetch(`${server.url}/v1/${path}`, {
        headers: { ...headers, ...more },
        ...(body && { method: 'POST', body: Buffer.from(JSON.stringify(body)) }),
      });

    it(`log in and read KV in the namespace "${namespace}"`, async () => {
      const data = { key: `of ${namespace}` };
      for (const type of ['kv', 'kv-v2']) await write(`sys/mounts/${type}`, { type });
      for (const type of ['approle', 'jwt']) await write(`sys/auth/${type}`, { type });
      await write('kv/app', data);
      await write('kv-v2/data/app', { data });
      await write('sys/policies/acl/ci', { policy: 'path "kv*" { capabilities = ["read"] }' });
      await write('auth/approle/role/ci', { role_id: 'ci', token_policies: 'ci' });
      await write('auth/jwt/config', { jwks_url: issuer.keysUrl, default_role: 'ci' });
      await write('auth/jwt/role/ci', {
        role_type: 'jwt',
        user_claim: 'sub',
        bound_audiences: 'ci',
        token_policies: 'ci',
      });
      const logins = {
        approle: { role_id: 'ci', secret_id: (await write('auth/approle/role/ci/secret-id', {})).data.secret_id },
        jwt: { jwt: issuer.token({ aud: 'ci', sub: 'repo:acme/shop' }, Date.now()), role: '' },
      };
      for (const [method, body] of Object.entries(logins)) {
        const login = await send(`auth/${method}/login`, { 'Content-Type': 'application/json' }, body);
        const token = { 'X-Vault-Token': (await login.json()).auth.client_token };
        assert.deepEqual((await (await send('kv/app', token)).json()).data, data);
        assert.deepEqual((await (await send('kv-v2/data/app', token)).json()).data.data, data);
        assert.equal((await send('kv-v2/data/missing', token)).status, 404);
      }
    });

    it(`issue a certificate without a Content-Type in the namespace "${namespace}"`, async () => {
      await write('sys/mounts/pki', { type: 'pki' });
      await write('pki/root/generate/internal', { common_name: 'ca', key_type: 'ec' });
      await write('pki/roles/web', { allow_any_name: true, key_type: 'ec' });
      const issued = await send(
        'pki/issue/web',
        { 'X-Vault-Token': server.token },
        { common_name: 'a.example', ttl: '1h' },
      );
      const { data } = await issued.json();
      for (const pem of [data.certificate, data.private_key, data.issuing_ca, data.ca_chain.join('\n')])
        assert.match(pem, /^-----BEGIN /);
    });
  }
});
