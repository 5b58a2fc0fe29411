/** AWS mounts without stored keys: a mock of STS verifies their tokens with the keys that the server publishes. */
import assert from 'node:assert/strict';
import { createPublicKey } from 'node:crypto';
import { once } from 'node:events';
import { createServer } from 'node:http';
import { text } from 'node:stream/consumers';
import { after, before, beforeEach, describe, it } from 'node:test';
import { verifiedClaims } from '../../libs/testing/dist/clouds/index.js';
import { call, must, startDevServer } from '../harness/cluster.mjs';

const AUDIENCE = 'sts.amazonaws.com';
const roleOf = (name) => `arn:aws:iam::123456789012:role/${name}`;

describe('AWS with plugin identity tokens', () => {
  /** Each request as its action and the access key that signed it. */
  const asked = [];
  let server, aws, endpoints, claims, lifetimeMs;

  /** The access key of a session is the name of its role. */
  const session = (form) =>
    `<Credentials><AccessKeyId>${form.get('RoleArn').split('/')[1]}</AccessKeyId><SecretAccessKey>s</SecretAccessKey>` +
    `<SessionToken>t</SessionToken><Expiration>${new Date(Date.now() + lifetimeMs).toISOString()}</Expiration></Credentials>`;

  const ACTIONS = {
    AssumeRoleWithWebIdentity: async (form) => {
      const discovery = await call(server.url, 'GET', 'identity/oidc/plugins/.well-known/openid-configuration');
      const { keys } = await (await fetch(discovery.body.jwks_uri)).json();
      const published = keys.map((key) => ({ publicKey: createPublicKey({ key, format: 'jwk' }) }));
      claims = verifiedClaims(form.get('WebIdentityToken'), published);
      return claims?.iss === discovery.body.issuer && claims.aud[0] === AUDIENCE && session(form);
    },
    AssumeRole: session,
    GetCallerIdentity: () => '<Arn>arn:me</Arn>',
    GetRole: (form) => `<Role><Arn>${roleOf(form.get('RoleName'))}</Arn><RoleId>AROA1</RoleId></Role>`,
  };

  before(async () => {
    aws = createServer(async (request, response) => {
      const form = new URLSearchParams(await text(request));
      const action = form.get('Action');
      asked.push(`${action} ${/Credential=(\w+)/.exec(request.headers.authorization ?? '')?.[1] ?? 'unsigned'}`);
      const result = await ACTIONS[action](form);
      if (result)
        return response.end(`<${action}Response><${action}Result>${result}</${action}Result></${action}Response>`);
      const error = '<Type>Sender</Type><Code>InvalidIdentityToken</Code><Message>Incorrect token audience</Message>';
      response.writeHead(400).end(`<ErrorResponse><Error>${error}</Error></ErrorResponse>`);
    });
    await once(aws.listen(0, '127.0.0.1'), 'listening');
    const url = `http://127.0.0.1:${aws.address().port}`;
    endpoints = { sts_endpoint: url, iam_endpoint: url };
    const own = { AWS_ACCESS_KEY_ID: 'node', AWS_SECRET_ACCESS_KEY: 's', AWS_REGION: 'us-east-1' };
    server = await startDevServer({ env: { ...own, AWS_EC2_METADATA_DISABLED: 'true' } });
    await must(server, 'POST', 'sys/mounts/aws', { type: 'aws' });
    await must(server, 'POST', 'sys/auth/aws', { type: 'aws' });
  });
  after(async () => {
    await server?.stop();
    aws.close();
    aws.closeAllConnections();
  });
  beforeEach(() => {
    asked.length = 0;
    lifetimeMs = 3_600_000;
  });

  const send = (path, body) => call(server.url, 'POST', path, { token: server.token, body });
  const configure = (path, more) =>
    must(server, 'POST', path, { ...endpoints, role_arn: roleOf('mount'), identity_token_audience: AUDIENCE, ...more });

  it('issues credentials, and exchanges a token only when its session expires', async () => {
    await configure('aws/config/root', { identity_token_ttl: 300 });
    await must(server, 'POST', 'aws/roles/app', { credential_type: 'assumed_role', role_arns: roleOf('app') });
    lifetimeMs = 1000;
    await must(server, 'POST', 'aws/check');
    lifetimeMs = 3_600_000;
    await must(server, 'POST', 'aws/check');
    assert.deepEqual(asked.slice(-2), ['AssumeRoleWithWebIdentity unsigned', 'GetCallerIdentity mount']);
    asked.length = 0;
    assert.equal((await must(server, 'GET', 'aws/creds/app')).data.access_key, 'app');
    assert.deepEqual(asked, ['AssumeRole mount']);
    const { accessor } = (await must(server, 'GET', 'sys/mounts/aws')).data;
    assert.deepEqual([claims.sub, claims.exp - claims.iat], [`plugin-identity:root:secret:${accessor}`, 300]);
    const { data } = await must(server, 'GET', 'aws/config/root');
    assert.partialDeepStrictEqual(data, { identity_token_audience: AUDIENCE, identity_token_ttl: 300 });
  });

  it("reports a token that STS rejects, and does not fall back to the node's credentials", async () => {
    await configure('aws/config/root', { identity_token_audience: 'other' });
    const { status, body } = await send('aws/check');
    assert.equal(status, 400);
    assert.match(body.errors[0], /Incorrect token audience/);
    assert.deepEqual([...new Set(asked)], ['AssumeRoleWithWebIdentity unsigned']);
  });

  it('resolves principals for the auth method, also through the role of config/sts', async () => {
    await configure('auth/aws/config/client');
    await must(server, 'POST', 'auth/aws/role/a', { bound_iam_principal_arn: roleOf('a') });
    assert.deepEqual(asked.splice(0), ['AssumeRoleWithWebIdentity unsigned', 'GetRole mount']);
    assert.match(claims.sub, /^plugin-identity:root:auth:auth_aws_/);
    await must(server, 'POST', 'auth/aws/config/sts/123456789012', { sts_role: roleOf('account') });
    await must(server, 'POST', 'auth/aws/role/b', { bound_iam_principal_arn: roleOf('b') });
    assert.deepEqual(asked, ['AssumeRoleWithWebIdentity unsigned', 'AssumeRole mount', 'GetRole account']);
  });

  it('rejects a configuration that cannot work', async () => {
    for (const path of ['aws/config/root', 'auth/aws/config/client'])
      for (const [body, message] of [
        [{ access_key: 'a', secret_key: 'b' }, /only one of/],
        [{ role_arn: '' }, /missing required 'role_arn'/],
      ])
        assert.match((await send(path, body)).body.errors[0], message);
  });
});
