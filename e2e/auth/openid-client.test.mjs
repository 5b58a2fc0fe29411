/** openid-client, a certified relying party, logs a user in through a cluster of three. */
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import * as oidc from 'openid-client';
import { Cluster } from '../harness/cluster.mjs';

const CALLBACK = 'https://app.example/callback';

describe('openid-client', () => {
  let cluster;
  let active;
  let standby;
  before(async () => {
    cluster = await Cluster.start({ nodes: 3 });
    active = await cluster.active();
    [standby] = await cluster.standbys();
  });
  after(() => cluster?.stop());

  const ok = async (node, method, path, body, token = cluster.token) => {
    const answer = await cluster.request(node, method, path, { body, token });
    assert.ok(answer.status < 300, `${method} ${path}: ${answer.status} ${JSON.stringify(answer.body)}`);
    return answer.body;
  };

  it('gets tokens that it can verify, and what the user is said to be', async () => {
    await ok(standby, 'POST', 'sys/auth/userpass', { type: 'userpass' });
    await ok(standby, 'POST', 'auth/userpass/users/ann', { password: 'wonderland' });
    const { auth } = await ok(standby, 'POST', 'auth/userpass/login/ann', { password: 'wonderland' }, undefined);
    await ok(active, 'POST', 'identity/group', { name: 'devs', member_entity_ids: [auth.entity_id] });
    await ok(standby, 'POST', 'identity/oidc/scope/groups', {
      template: '{"groups": {{identity.entity.groups.names}}}',
    });
    await ok(standby, 'POST', 'identity/oidc/provider/default', { scopes_supported: ['groups'] });
    await ok(standby, 'POST', 'identity/oidc/client/app', { redirect_uris: [CALLBACK], assignments: ['allow_all'] });
    const { data: client } = await ok(standby, 'GET', 'identity/oidc/client/app');
    const { data: provider } = await ok(standby, 'GET', 'identity/oidc/provider/default');

    const config = await oidc.discovery(
      new URL(provider.issuer),
      client.client_id,
      undefined,
      oidc.ClientSecretBasic(client.client_secret),
      { execute: [oidc.allowInsecureRequests] },
    );
    const verifier = oidc.randomPKCECodeVerifier();
    const [state, nonce] = [oidc.randomState(), oidc.randomNonce()];
    const { searchParams } = oidc.buildAuthorizationUrl(config, {
      redirect_uri: CALLBACK,
      scope: 'openid groups',
      code_challenge: await oidc.calculatePKCECodeChallenge(verifier),
      code_challenge_method: 'S256',
      state,
      nonce,
      max_age: '600',
    });
    // As the page would that asks the user, by any node.
    const allowed = await ok(
      standby,
      'GET',
      `identity/oidc/provider/default/authorize?${searchParams}`,
      undefined,
      auth.client_token,
    );
    const checks = { pkceCodeVerifier: verifier, expectedState: state, expectedNonce: nonce, maxAge: 600 };
    const back = new URL(`${CALLBACK}?${new URLSearchParams(allowed)}`);
    const tokens = await oidc.authorizationCodeGrant(config, back, checks);
    assert.deepEqual(tokens.claims().groups, ['devs']);
    const user = await oidc.fetchUserInfo(config, tokens.access_token, auth.entity_id);
    assert.deepEqual(user, { sub: auth.entity_id, groups: ['devs'] });
    await assert.rejects(oidc.authorizationCodeGrant(config, back, checks), { error: 'invalid_grant' });
  });

  it('has tokens of roles verified on any node', async () => {
    await ok(active, 'POST', 'identity/oidc/role/job', { key: 'default', client_id: 'job' });
    await ok(active, 'PUT', 'sys/policies/acl/job', {
      policy: 'path "identity/oidc/token/job" { capabilities = ["read"] }',
    });
    await ok(active, 'POST', 'auth/userpass/users/ann', { policies: 'job' });
    const { auth } = await ok(active, 'POST', 'auth/userpass/login/ann', { password: 'wonderland' }, undefined);
    for (const node of cluster.nodes) {
      const { data } = await ok(node, 'GET', 'identity/oidc/token/job', undefined, auth.client_token);
      for (const other of cluster.nodes)
        assert.deepEqual(await ok(other, 'POST', 'identity/oidc/introspect', { token: data.token }), { active: true });
    }
  });
});
