/** What plugins get from Coffer and cannot be compared with Vault Community, or differs in each run. */
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { X509Certificate, createPublicKey } from 'node:crypto';
import { once } from 'node:events';
import { readFileSync, rmSync } from 'node:fs';
import { createServer } from 'node:http';
import { get } from 'node:https';
import { join } from 'node:path';
import { json } from 'node:stream/consumers';
import { after, before, describe, it } from 'node:test';
import { createLocalJWKSet, jwtVerify } from 'jose';
import { warningsFrom } from '../harness/call.mjs';
import { codeOf } from '../harness/authenticator.mjs';
import { Cluster, call, must } from '../harness/cluster.mjs';
import { eventually, freePort } from '../harness/program.mjs';
import { buildPlugins, pluginDirectory, register, skipWithoutGo } from './programs.mjs';

buildPlugins();

describe('external plugins', { skip: skipWithoutGo }, () => {
  let directory, cluster, server, tlsPort, cert, key;
  const ask = (method, path, body) => call(server.url, method, path, { token: server.token, body });

  before(async () => {
    directory = pluginDirectory('secrets', 'auth', 'database');
    const [certFile, keyFile] = ['cert.pem', 'key.pem'].map((name) => join(directory, name));
    const options = '-x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=test'.split(' ');
    const files = ['-addext', 'subjectAltName=IP:127.0.0.1', '-out', certFile, '-keyout', keyFile];
    execFileSync('openssl', ['req', ...options, ...files], { stdio: 'pipe' });
    [cert, key] = [certFile, keyFile].map((file) => readFileSync(file, 'utf8'));
    tlsPort = await freePort();
    const tcp = `address = "127.0.0.1:${tlsPort}"\ntls_cert_file = "${certFile}"\ntls_key_file = "${keyFile}"`;
    const settings = `plugin_directory = "${directory}"\nlistener "tcp" {\n${tcp}\n}\n`;
    cluster = await Cluster.start({ nodes: 1, settings });
    server = { url: cluster.nodes[0].url, token: cluster.token };
    await register(server, directory, 'secret', 'app', 'secrets');
    await register(server, directory, 'auth', 'people', 'auth');
    await register(server, directory, 'database', 'file', 'database');
    await must(server, 'POST', 'sys/mounts/app', { type: 'app' });
    await must(server, 'POST', 'sys/auth/people', { type: 'people' });
    await must(server, 'POST', 'sys/mounts/db', { type: 'database' });
  });
  after(async () => {
    await cluster?.stop();
    rmSync(directory, { recursive: true });
  });

  it('may have a slash in their name', async () => {
    await register(server, directory, 'secret', 'team/app', 'secrets');
    const { detailed } = (await must(server, 'GET', 'sys/plugins/catalog')).data;
    assert.ok(detailed.some(({ name }) => name === 'team/app'));
    await must(server, 'POST', 'sys/mounts/nested', { type: 'team/app' });
    assert.equal((await must(server, 'GET', 'nested/about')).mount_type, 'team/app');
    await must(server, 'DELETE', 'sys/mounts/nested');
  });

  it('get identity tokens that name their mount', async () => {
    const issue = async (body) => (await must(server, 'POST', 'app/identity', { audience: 'cloud', ...body })).data;
    const { token, ttl } = await issue({ ttl: '10m' });
    const keys = createLocalJWKSet(await must(server, 'GET', 'identity/oidc/plugins/.well-known/keys'));
    const { payload } = await jwtVerify(token, keys, { audience: 'cloud' });
    const { accessor } = (await must(server, 'GET', 'sys/mounts/app')).data;
    assert.deepEqual(
      [payload.sub, payload.exp - payload.iat, ttl],
      [`plugin-identity:root:secret:${accessor}`, 600, 600],
    );
    assert.deepEqual([(await issue({})).ttl, (await issue({ ttl: '48h' })).ttl], [3600, 24 * 3600]);
    assert.match((await ask('POST', 'app/identity', {})).body.errors[0], /needs an audience/);
    assert.match((await ask('POST', 'app/identity', { audience: 'a', ttl: '-1h' })).body.errors[0], /negative/);
    await must(server, 'POST', 'identity/oidc/key/narrow', { allowed_client_ids: 'another' });
    await must(server, 'POST', 'sys/mounts/app/tune', { identity_token_key: 'narrow' });
    assert.match((await ask('POST', 'app/identity', { audience: 'cloud' })).body.errors[0], /allowed_client_ids/);
  });

  it('keep an identity token key that exists, when they are tuned or moved', async () => {
    const errorOf = async (path, body) => {
      const response = await ask('POST', path, body);
      return `${response.status} ${response.body?.errors}`;
    };
    await must(server, 'POST', 'sys/namespaces/keys', {});
    await register(server, directory, 'secret', 'signing', 'secrets', { allowed_namespaces: 'keys' });
    await must(server, 'POST', 'sys/mounts/signing', { type: 'signing' });
    const [tune, move] = [{ identity_token_key: 'own' }, { from: 'signing', to: 'keys/signing' }];
    assert.match(await errorOf('sys/mounts/signing/tune', tune), /^400 identity_token_key: key "own" not found/);
    await must(server, 'POST', 'identity/oidc/key/own', {});
    await must(server, 'POST', 'sys/mounts/signing/tune', tune);
    assert.match(await errorOf('sys/remount', move), /^400 .*create keys\/identity\/oidc\/key\/own/);
    await must(server, 'POST', 'keys/identity/oidc/key/own', {});
    await must(server, 'POST', 'sys/remount', move);
  });

  it("get the client's certificate if they are auth methods", async () => {
    const names = async (identity) => {
      const options = { ca: cert, headers: { 'X-Vault-Token': server.token }, agent: false, ...identity };
      const [response] = await once(
        get(`https://127.0.0.1:${tlsPort}/v1/auth/people/certificates`, options),
        'response',
      );
      return (await json(response)).data.names;
    };
    assert.deepEqual([await names({ cert, key }), await names({})], [['test'], []]);
  });

  it('have their paths in the OpenAPI document, as far as the caller may see them', async () => {
    const documentFor = async (token) => must({ ...server, token }, 'GET', 'sys/internal/specs/openapi');
    const pathsIn = ({ paths }) => Object.keys(paths).filter((path) => /^\/(auth\/people|app\/items)/.test(path));
    await must(server, 'POST', 'sys/auth/people-2', { type: 'people' });
    const whole = await documentFor(server.token);
    const operations = Object.values(whole.paths).flatMap((item) => Object.values(item));
    const ids = operations.flatMap((operation) => operation.operationId ?? []);
    assert.equal(new Set(ids).size, ids.length);
    const { $ref } = whole.paths['/auth/people/users/{name}'].post.requestBody.content['application/json'].schema;
    assert.equal(whole.components.schemas[$ref.split('/').at(-1)].properties.password.type, 'string');
    assert.ok(pathsIn(whole).includes('/app/items/{name}'));
    assert.deepEqual(pathsIn(await documentFor('')), []);
    await must(server, 'POST', 'sys/auth/people/tune', { listing_visibility: 'unauth' });
    const open = await documentFor('');
    assert.deepEqual(pathsIn(open), ['/auth/people/login']);
    assert.deepEqual(open.paths['/auth/people/login'].post.security, []);
    assert.doesNotMatch(JSON.stringify(open), /token_bound_cidrs/);
  });

  it('stop in a namespace that a new registration leaves out, after the old one was deleted', async () => {
    await must(server, 'POST', 'sys/namespaces/team', {});
    await register(server, directory, 'secret', 'shared', 'secrets', { allowed_namespaces: 'team' });
    await must(server, 'POST', 'team/sys/mounts/app', { type: 'shared' });
    await must(server, 'DELETE', 'sys/plugins/catalog/secret/shared?force=true');
    await must(server, 'GET', 'team/app/echo');
    const warnings = await register(server, directory, 'secret', 'shared', 'secrets');
    assert.equal((await ask('GET', 'team/app/echo')).status, 500);
    assert.match(warnings.join(), /no longer includes team\//);
  });

  it('count toward the tenant quota, in child namespaces too', async () => {
    for (const path of ['sys/namespaces/small', 'small/sys/namespaces/sub']) await must(server, 'POST', path, {});
    await register(server, directory, 'secret', 'limited', 'secrets', { allowed_namespaces: '*' });
    await must(server, 'POST', 'sys/quotas/tenant/small', { max_plugin_processes: 1 });
    for (const name of ['a', 'b']) await must(server, 'POST', `small/sys/mounts/${name}`, { type: 'limited' });
    const rejected = await ask('POST', 'small/sub/sys/mounts/c', { type: 'limited' });
    assert.match(`${rejected.status} ${rejected.body?.errors}`, /^429 .*max_plugin_processes=1 and uses 1/s);
    assert.equal((await ask('POST', 'sys/remount', { from: 'small/b', to: 'small/sub/b' })).status, 429);
    assert.equal((await ask('POST', 'sys/quotas/tenant/small', { max_plugin_processes: 0 })).status, 400);
    await must(server, 'POST', 'small/sys/plugins/reload/backend', { mounts: 'a' });
    await must(server, 'GET', 'small/b/echo');
    const { usage } = (await must(server, 'GET', 'small/sys/quotas/usage')).data;
    assert.deepEqual([usage.plugin_processes, usage.mounts], [1, 2]);
  });

  it('end logins that wait for MFA when their mount is written to', async () => {
    await must(server, 'POST', 'sys/auth/guarded', { type: 'people' });
    const write = (more) => must(server, 'POST', 'auth/guarded/users/ann', { password: 'a', ...more });
    const logIn = () => must(server, 'POST', 'auth/guarded/login', { name: 'ann', password: 'a' });
    await write();
    const { entity_id } = (await logIn()).auth;
    const { method_id } = (await must(server, 'POST', 'identity/mfa/method/totp', { issuer: 'Coffer' })).data;
    const key = await must(server, 'POST', 'identity/mfa/method/totp/admin-generate', { method_id, entity_id });
    const enforcement = { mfa_method_ids: method_id, identity_entity_ids: entity_id };
    await must(server, 'POST', 'identity/mfa/login-enforcement/ann', enforcement);
    const validateAfter = async (change) => {
      await write();
      const { mfa_request_id } = (await logIn()).auth.mfa_requirement;
      await change();
      return ask('POST', 'sys/mfa/validate', { mfa_request_id, mfa_payload: { [method_id]: [codeOf(key.data.url)] } });
    };
    for (const change of [() => must(server, 'DELETE', 'auth/guarded/users/ann'), () => write({ password: 'b' })])
      assert.deepEqual((await validateAfter(change)).body.errors, ['the login is no longer valid: log in again']);
    const noChange = () => Promise.all([logIn(), must(server, 'GET', 'auth/guarded/certificates')]);
    assert.ok((await validateAfter(noChange)).body.auth.client_token);
  });

  it('end a single-phase login whose user is deleted while an MFA provider decides', async (t) => {
    const provider = createServer().listen(0, '127.0.0.1');
    t.after(() => provider.close());
    await once(provider, 'listening');
    const settings = `use_base64_key=a2V5\ntoken=t\norg_alias=o\nidp_url=http://127.0.0.1:${provider.address().port}`;
    const method = await must(server, 'POST', 'identity/mfa/method/pingid', { settings_file_base64: btoa(settings) });
    await must(server, 'POST', 'sys/auth/pushed', { type: 'people' });
    await must(server, 'POST', 'auth/pushed/users/ann', { password: 'a' });
    const { accessor } = (await must(server, 'GET', 'sys/auth/pushed')).data;
    const enforcement = { mfa_method_ids: method.data.method_id, auth_method_accessors: accessor };
    await must(server, 'POST', 'identity/mfa/login-enforcement/pushed', enforcement);
    const options = { body: { name: 'ann', password: 'a' }, headers: { 'X-Vault-MFA': method.data.method_id } };
    const login = call(server.url, 'POST', 'auth/pushed/login', options);
    const [, response] = await once(provider, 'request');
    await must(server, 'DELETE', 'auth/pushed/users/ann');
    response.end();
    assert.deepEqual((await login).body.errors, ['the login is no longer valid: log in again']);
  });

  describe('of databases', () => {
    /** @returns {Promise<() => object>} gives the last call that the plugin got for this connection */
    const connect = async (name, more) => {
      const file = join(directory, name);
      await must(server, 'POST', `db/config/${name}`, { plugin_name: 'file', allowed_roles: '*', file, ...more });
      return () => JSON.parse(readFileSync(file, 'utf8').trim().split('\n').at(-1));
    };

    it('get the fields for Cloud SQL, of which only built-in drivers warn', async () => {
      const fields = { use_psc: true, use_private_ip: true, service_account_json: '{}', verify_connection: false };
      const written = await ask('POST', 'db/config/cloud', { plugin_name: 'file', ...fields });
      assert.deepEqual([written.status, written.body], [204, undefined]);
      assert.equal((await must(server, 'GET', 'db/config/cloud')).data.connection_details.use_psc, true);
      const builtIn = { plugin_name: 'postgresql-database-plugin', connection_url: 'postgres://127.0.0.1/a' };
      for (const path of ['config/built-in', 'import/config/imported']) {
        const warnings = await warningsFrom(server, 'POST', `db/${path}`, { ...builtIn, ...fields, color: 'red' });
        assert.deepEqual(
          warnings.map((text) => /"(\w+)" has no effect|\[(color)\]/.exec(text).findLast(Boolean)),
          ['color', 'service_account_json', 'use_private_ip', 'use_psc'],
        );
      }
    });

    it('get the public key or the subject of a new user, and no password', async () => {
      const last = await connect('keys');
      const issue = async (type, config) => {
        await must(server, 'POST', `db/roles/${type}`, {
          db_name: 'keys',
          credential_type: type,
          credential_config: config,
        });
        return (await must(server, 'GET', `db/creds/${type}`)).data;
      };
      const { rsa_private_key: privateKey } = await issue('rsa_private_key', {});
      const publicKey = createPublicKey(privateKey).export({ type: 'spki', format: 'pem' });
      assert.deepEqual(
        [last().type, last().public_key.trim(), last().password],
        ['rsa_private_key', publicKey.trim(), ''],
      );
      const ca = { ca_cert: cert, ca_private_key: key, key_type: 'ec', key_bits: '256' };
      const issued = await issue('client_certificate', { ...ca, common_name_template: 'of-{{.RoleName}}' });
      assert.deepEqual(
        [last().type, last().subject, last().password],
        ['client_certificate', new X509Certificate(issued.client_certificate).subject, ''],
      );
    });

    it("get a self-managed user's current password", async () => {
      const last = await connect('own', { self_managed: true });
      const role = { db_name: 'own', username: 'ann', password: 'first', rotation_period: '1h' };
      await must(server, 'POST', 'db/static-roles/ann', role);
      const { password } = (await must(server, 'GET', 'db/static-creds/ann')).data;
      assert.deepEqual([last().own_password, last().password], ['first', password]);
    });

    it('go on with the new root password after the response to its rotation was lost', async () => {
      const login = { username: 'admin', password: 'first', root_rotation_statements: 'lose the response' };
      const last = await connect('lost', login);
      await must(server, 'POST', 'db/roles/app', { db_name: 'lost' });
      assert.match((await ask('POST', 'db/rotate-root/lost')).body.errors[0], /connection reset/);
      await must(server, 'POST', 'sys/plugins/reload/database/file', {});
      await eventually('credentials are issued', () => must(server, 'GET', 'db/creds/app'));
      assert.equal(last().as, readFileSync(join(directory, 'lost.password'), 'utf8'));
      assert.notEqual(last().as, 'first');
    });
  });
});
