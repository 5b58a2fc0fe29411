/** What strangers try on logins, on an active node and through a standby: floods, many guesses at once, and answers that tell too much. */
import assert from 'node:assert/strict';
import { request } from 'node:http';
import { after, before, beforeEach, describe, it } from 'node:test';
import { warningsOf } from '../harness/call.mjs';
import { Cluster, call } from '../harness/cluster.mjs';
import { eventually, pause } from '../harness/program.mjs';

let cluster;
let active;
let standby;
before(async () => {
  cluster = await Cluster.start({ nodes: 2 });
  await look();
  for (const type of ['userpass', 'approle']) await ok('POST', `sys/auth/${type}`, { type });
  await cluster.mountKv();
});
// On a busy machine the lead may move by itself.
beforeEach(look);
after(() => cluster?.stop());

async function look() {
  active = await cluster.active();
  [standby] = await cluster.standbys();
}

/** As root, on the active node; must go well. */
async function ok(method, path, body, options = {}) {
  const answer = await cluster.request(options.node ?? active, method, path, { body, ...options });
  assert.ok(answer.status < 300, `${method} ${path}: ${answer.status} ${JSON.stringify(answer.body)}`);
  return answer.body;
}

const policy = (name, text) => ok('POST', `sys/policies/acl/${name}`, { policy: text });
const tokenOf = async (body, path = 'create', options = {}) =>
  (await ok('POST', `auth/token/${path}`, body, options)).auth.client_token;
const login = (name, password, node = active) =>
  call(node.url, 'POST', `auth/userpass/login/${name}`, { body: { password }, timeoutMs: 60_000 });
const appRoleLogin = (body) => call(active.url, 'POST', 'auth/approle/login', { body });
const accessorOf = async (mount) => (await ok('GET', 'sys/auth')).data[`${mount}/`].accessor;
/** What a client is told. */
const told = ({ status, body }) => `${status} ${JSON.stringify(body.errors)}`;

/** Logins from an address of their own that take threads for a while, and how many of them are answered. */
function flood(count, node = active) {
  const state = { answered: 0 };
  const logins = Array.from({ length: count }, (_, index) => {
    const url = `${node.url}/v1/auth/userpass/login/flood-${index % 50}`;
    const login = request(url, { method: 'POST', localAddress: '127.0.0.2', agent: false }, (answer) => {
      if (answer.statusCode < 500) state.answered++;
      answer.resume();
    });
    login.on('error', () => undefined);
    login.end('{"password":"x"}');
    return login;
  });
  return { state, giveUp: () => logins.forEach((login) => login.destroy()) };
}

describe('a flood of logins', () => {
  it('leaves writes and health of others alone', async () => {
    const flooding = flood(60);
    // More than a standby forwards at a time.
    const forwarded = flood(270, standby);
    let written = 0;
    // In the time of some logins; without threads of their own, there would be none.
    for (; flooding.state.answered < 30 && written <= 10; written++) {
      await ok('POST', 'kv/a', { a: 'b' }, { node: written % 2 ? active : standby });
      assert.ok((await call(active.url, 'GET', 'sys/health')).status < 500);
    }
    flooding.giveUp();
    forwarded.giveUp();
    assert.ok(written > 10, `${written} writes in the time of 30 logins`);
  });

  it('keeps a login from another address waiting for a few hashes only', async () => {
    await ok('POST', 'auth/userpass/users/ann', { password: 'right' });
    const flooding = flood(60);
    await eventually('the flood has begun', () => flooding.state.answered > 0);
    const before = flooding.state.answered;
    assert.equal((await login('ann', 'right')).status, 200);
    const overtook = flooding.state.answered - before;
    flooding.giveUp();
    assert.ok(overtook < 20, `${overtook} logins of the flood came first`);
  });

  it('that is given up costs nothing more, through a standby either', async () => {
    await ok('POST', 'sys/auth/dear', { type: 'userpass' });
    // Of "right", and slow enough that most wait when the client goes.
    const hash = '$2b$12$UHqDynGogbOZ8mY4pajLhOdw/vaEEQcnz8Ra6bRoqPYc4I8jEmoN2';
    await ok('POST', 'auth/dear/users/gone', { password_hash: hash });
    const gone = new AbortController();
    const guesses = Array.from({ length: 12 }, () =>
      fetch(`${standby.url}/v1/auth/dear/login/gone`, {
        method: 'POST',
        body: '{"password":"wrong"}',
        signal: gone.signal,
      }).catch(() => undefined),
    );
    await eventually(
      'the guesses are under way',
      async () => {
        const underWay = Object.values(await ok('GET', 'sys/in-flight-req'));
        return underWay.filter(({ request_path: path }) => path.endsWith('login/gone')).length === guesses.length;
      },
      10_000,
      5,
    );
    // Until they have passed what comes before the password.
    await pause(100);
    gone.abort();
    await Promise.all(guesses);
    // Had they been looked at, the name would be locked; the second time at the latest, when what they wrote is stored.
    for (const time of ['first', 'second']) {
      const { status } = await call(active.url, 'POST', 'auth/dear/login/gone', { body: { password: 'right' } });
      assert.equal(status, 200, time);
      await ok('POST', 'kv/a', { a: 'b' });
    }
  });
});

describe('many logins of one name at once', () => {
  it('tell no more than so many one after the other', async () => {
    await ok('POST', 'auth/userpass/users/carol', { password: 'right' });
    const guesses = [...Array.from({ length: 60 }, (_, index) => `wrong-${index}`), 'right'];
    const answers = await Promise.all(
      guesses.map((password, index) => login('carol', password, index % 2 ? active : standby)),
    );
    const lookedAt = answers.filter(({ status }) => status !== 403).length;
    // A right one among the first five lets five more fail.
    const most = answers.at(-1).status === 200 ? 10 : 5;
    assert.ok(lookedAt <= most, answers.map(({ status }) => status).join());
  });

  it('wait rather than fail, some hundred from one address, through a standby too', async () => {
    await ok('POST', 'auth/approle/role/ci', { role_id: 'ci' });
    const { secret_id: secretId } = (await ok('POST', 'auth/approle/role/ci/secret-id')).data;
    const body = { role_id: 'ci', secret_id: secretId };
    for (const node of [active, standby]) {
      const logins = Array.from({ length: 250 }, () =>
        call(node.url, 'POST', 'auth/approle/login', { body, timeoutMs: 60_000 }),
      );
      const statuses = (await Promise.all(logins)).map(({ status }) => status);
      assert.deepEqual(new Set(statuses), new Set([200]));
    }
  });

  it('go through where the password is right', async () => {
    await ok('POST', 'auth/userpass/users/fleet', { password: 'right' });
    for (let failure = 0; failure < 4; failure++) assert.equal((await login('fleet', 'wrong')).status, 400);
    const answers = await Promise.all(
      Array.from({ length: 20 }, (_, index) => login('fleet', 'right', index % 2 ? active : standby)),
    );
    assert.deepEqual(new Set(answers.map(({ status }) => status)), new Set([200]));
  });
});

describe('logins of one role', () => {
  it('have the rights of their own metadata, whichever came last, and so have their children', async () => {
    const accessor = await accessorOf('approle');
    const path = `kv/env/{{identity.entity.aliases.${accessor}.metadata.env}}`;
    await policy(
      'env',
      `path "${path}" { capabilities = ["read"] }\npath "auth/token/create" { capabilities = ["update"] }`,
    );
    await ok('POST', 'auth/approle/role/app', { role_id: 'app', token_policies: 'env' });
    for (const env of ['prod', 'dev']) await ok('POST', `kv/env/${env}`, { a: 'b' });
    const tokens = [];
    let entityId;
    for (const env of ['prod', 'dev', 'prod']) {
      const { data } = await ok('POST', 'auth/approle/role/app/secret-id', { metadata: JSON.stringify({ env }) });
      const { auth } = (await appRoleLogin({ role_id: 'app', secret_id: data.secret_id })).body;
      entityId = auth.entity_id;
      const { metadata } = (await ok('GET', `identity/entity/id/${entityId}`)).data.aliases[0];
      assert.deepEqual(metadata, { env, role_name: 'app' }, 'the entity shows the newest login');
      tokens.push([env, auth.client_token]);
      for (const type of ['service', 'batch'])
        tokens.push([env, await tokenOf({ type }, 'create', { token: auth.client_token })]);
      await ok('POST', 'auth/token/renew', { token: auth.client_token });
    }
    for (const node of [active, standby])
      for (const [own, token] of tokens)
        for (const env of ['prod', 'dev']) {
          const { status } = await call(node.url, 'GET', `kv/env/${env}`, { token });
          assert.equal(status, own === env ? 200 : 403, `a login as ${own} reads ${env}`);
        }
  });

  it('get certificates and claims by their own metadata, whoever logs in after them', async () => {
    const metadata = `{{identity.entity.aliases.${await accessorOf('approle')}.metadata.env}}`;
    for (const type of ['pki', 'ssh']) await ok('POST', `sys/mounts/${type}`, { type });
    await ok('POST', 'pki/root/generate/internal', { common_name: 'Top', key_type: 'ec' });
    const uris = { allowed_uri_sans: `spiffe://x/${metadata}`, allowed_uri_sans_template: true };
    await ok('POST', 'pki/roles/app', { ...uris, require_cn: false, key_type: 'ec', ttl: '1h' });
    await ok('POST', 'ssh/config/ca', { key_type: 'ed25519' });
    const users = { allowed_users: metadata, allowed_users_template: true, allow_user_certificates: true };
    await ok('POST', 'ssh/roles/app', { key_type: 'ca', ...users });
    await ok('POST', 'identity/oidc/key/app', { algorithm: 'ES256', allowed_client_ids: '*' });
    await ok('POST', 'identity/oidc/role/app', { key: 'app', template: `{"env": ${metadata}}` });
    const paths = ['pki/issue/app', 'ssh/issue/app', 'identity/oidc/token/app'];
    await policy('engines', paths.map((path) => `path "${path}" { capabilities = ["read", "update"] }`).join('\n'));
    await ok('POST', 'auth/approle/role/engines', { role_id: 'engines', token_policies: 'engines' });
    const tokens = [];
    for (const env of ['dev', 'prod']) {
      const { data } = await ok('POST', 'auth/approle/role/engines/secret-id', { metadata: JSON.stringify({ env }) });
      tokens.push((await appRoleLogin({ role_id: 'engines', secret_id: data.secret_id })).body.auth.client_token);
    }
    const [token] = tokens;
    for (const [env, status] of Object.entries({ dev: 200, prod: 400 }))
      for (const [path, body] of [
        ['pki/issue/app', { uri_sans: `spiffe://x/${env}` }],
        ['ssh/issue/app', { key_type: 'ed25519', valid_principals: env }],
      ])
        assert.equal((await call(active.url, 'POST', path, { token, body })).status, status, `${path} for ${env}`);
    const { data } = await ok('GET', 'identity/oidc/token/app', undefined, { token });
    assert.equal(JSON.parse(Buffer.from(data.token.split('.')[1], 'base64url')).env, 'dev');
  });

  it('are known by the name of the role, whatever the secret id says', async () => {
    const accessor = await accessorOf('approle');
    const path = `kv/role/{{identity.entity.aliases.${accessor}.metadata.role_name}}`;
    await policy('by-role', `path "${path}" { capabilities = ["read"] }`);
    for (const name of ['prod', 'dev']) {
      await ok('POST', `kv/role/${name}`, { a: 'b' });
      await ok('POST', `auth/approle/role/${name}`, { role_id: name, token_policies: 'by-role' });
    }
    for (const metadata of ['role_name=prod', '{"role_name":"prod","a":"b"}', '']) {
      const { data } = await ok('POST', 'auth/approle/role/dev/secret-id', { metadata });
      const { auth } = (await appRoleLogin({ role_id: 'dev', secret_id: data.secret_id })).body;
      assert.equal(auth.metadata.role_name, 'dev');
      for (const [name, status] of [
        ['prod', 403],
        ['dev', 200],
      ])
        assert.equal((await call(active.url, 'GET', `kv/role/${name}`, { token: auth.client_token })).status, status);
    }
  });

  it('are not changed by whoever may label aliases', async () => {
    const accessor = await accessorOf('approle');
    const path = `kv/label/{{identity.entity.aliases.${accessor}.metadata.label}}`;
    await policy('by-label', `path "${path}" { capabilities = ["read"] }`);
    for (const name of ['prod', 'dev']) await ok('POST', `kv/label/${name}`, { a: 'b' });
    await ok('POST', 'auth/approle/role/labelled', { role_id: 'labelled', token_policies: 'by-label' });
    const { data } = await ok('POST', 'auth/approle/role/labelled/secret-id', { metadata: 'label=dev' });
    const { auth } = (await appRoleLogin({ role_id: 'labelled', secret_id: data.secret_id })).body;
    const [alias] = (await ok('GET', `identity/entity/id/${auth.entity_id}`)).data.aliases;
    await ok('POST', `identity/entity-alias/id/${alias.id}`, { custom_metadata: { label: 'prod' } });
    const read = async (name) =>
      (await call(active.url, 'GET', `kv/label/${name}`, { token: auth.client_token })).status;
    assert.deepEqual([await read('prod'), await read('dev')], [403, 200]);
  });

  it('go to another role with a warning once their role has given them up', async () => {
    const roleId = (name, id) =>
      cluster.request(active, 'POST', `auth/approle/role/${name}`, { body: { role_id: id } });
    for (const name of ['former', 'deleted'])
      await ok('POST', `auth/approle/role/${name}`, { role_id: `id-of-${name}` });
    await ok('POST', 'auth/approle/role/former/role-id', { role_id: 'newer' });
    await ok('DELETE', 'auth/approle/role/deleted');
    for (const name of ['former', 'deleted']) {
      const taken = await roleId('taker', `id-of-${name}`);
      assert.equal(taken.status, 204);
      assert.match(warningsOf(taken)[0], new RegExp(`belonged to the role "${name}"`));
      assert.equal((await appRoleLogin({ role_id: `id-of-${name}`, secret_id: 'x' })).status, 400);
      assert.equal((await roleId(name, `id-of-${name}`)).status, 400);
    }
  });

  it('are given to no other role in other letters: failures would be counted for both', async () => {
    await ok('POST', 'auth/approle/role/payroll', { role_id: 'payroll-service' });
    for (const node of [active, standby]) {
      const body = { role_id: 'PAYROLL-service' };
      const answer = await cluster.request(node, 'POST', 'auth/approle/role/mine', { body });
      assert.equal(told(answer), '400 ["role_id already in use"]');
    }
    assert.equal((await appRoleLogin({ role_id: 'PAYROLL-service', secret_id: 'x' })).status, 400);
  });
});

describe('answers tell a stranger nothing', () => {
  it('of a user or a password, where it may not come from', async () => {
    await ok('POST', 'sys/auth/far', { type: 'userpass' });
    const path = 'auth/far/users/bound';
    await ok('POST', path, { password: 'right', token_bound_cidrs: ['10.0.0.0/8', '127.0.0.1'] });
    const refusals = async () => {
      const answers = [];
      for (const [name, password] of [
        ['bound', 'right'],
        ['bound', 'wrong'],
        ['nobody', 'right'],
      ])
        answers.push(told(await call(active.url, 'POST', `auth/far/login/${name}`, { body: { password } })));
      return answers;
    };
    assert.equal((await refusals())[0], '200 undefined');
    await ok('POST', path, { token_bound_cidrs: '10.0.0.0/8' });
    assert.deepEqual(new Set(await refusals()), new Set(['403 ["permission denied"]']));
  });

  it('of a password, where the entity is disabled', async () => {
    await ok('POST', 'auth/userpass/users/disabled', { password: 'right' });
    const { entity_id: id } = (await login('disabled', 'right')).body.auth;
    await ok('POST', `identity/entity/id/${id}`, { disabled: true });
    assert.equal(told(await login('disabled', 'right')), told(await login('disabled', 'wrong')));
    // Right ones count as wrong ones do.
    for (let count = 0; count < 3; count++) await login('disabled', 'right');
    assert.equal((await login('disabled', 'wrong')).status, 403);
  });

  it('of a role, without a secret id or from elsewhere, and lock out alike', async () => {
    await ok('POST', 'auth/approle/role/known', { role_id: 'known' });
    await ok('POST', 'auth/approle/role/far', { role_id: 'far', secret_id_bound_cidrs: '10.0.0.0/8' });
    const { secret_id: secretId } = (await ok('POST', 'auth/approle/role/far/secret-id')).data;
    const answers = [];
    for (const roleId of ['known', 'far', 'unknown']) {
      const own = [told(await appRoleLogin({ role_id: roleId, secret_id: secretId }))];
      for (let count = 0; count < 5; count++) own.push(told(await appRoleLogin({ role_id: roleId })));
      answers.push(own.join());
    }
    assert.equal(new Set(answers).size, 1, answers.join('\n'));
    assert.ok(answers[0].endsWith('403 ["permission denied"]'));
  });

  it('of a user whose hash was made elsewhere, by its time', async () => {
    await ok('POST', 'sys/auth/cheap', { type: 'userpass' });
    await ok('POST', 'sys/auth/cheap/tune', { user_lockout_config: { lockout_disable: true } });
    // Of "right", at a cost of 4, as Apache writes it.
    const hash = '$2y$04$N67pYbuGrF1LLiT2pEm67.Yq0yYNRkVuIOg2H8JvYRg00yZEGOQp6';
    await ok('POST', 'auth/cheap/users/known', { password_hash: hash });
    const times = { known: [], unknown: [] };
    for (let round = 0; round < 5; round++)
      for (const name of ['known', 'unknown']) {
        const begunMs = performance.now();
        await call(active.url, 'POST', `auth/cheap/login/${name}`, { body: { password: 'wrong' } });
        times[name].push(performance.now() - begunMs);
      }
    // A hash of the usual cost takes 64 times as long. Other work only adds to it.
    assert.ok(Math.min(...times.unknown) < 5 * Math.min(...times.known), JSON.stringify(times));
    const right = await call(active.url, 'POST', 'auth/cheap/login/known', { body: { password: 'right' } });
    assert.equal(right.status, 200);
  });
});

describe('a token', () => {
  it('is good nowhere that its maker’s is not, and asks nothing from elsewhere', async () => {
    const rules = ['create', 'create-orphan', 'create/free'].map(
      (path) => `path "auth/token/${path}" { capabilities = ["update"] }`,
    );
    await policy('maker', rules.join('\n'));
    await ok('POST', 'auth/token/roles/here', { token_bound_cidrs: '127.0.0.1', allowed_policies: 'maker' });
    await ok('POST', 'auth/token/roles/there', { token_bound_cidrs: '10.0.0.0/8', allowed_policies: 'maker' });
    await ok('POST', 'auth/token/roles/free', { allowed_policies: 'maker', orphan: true });
    const token = await tokenOf({}, 'create/here');
    for (const path of ['create', 'create-orphan', 'create/free']) {
      const made = await tokenOf({}, path, { token });
      const { data } = await ok('POST', 'auth/token/lookup', { token: made });
      assert.deepEqual(data.bound_cidrs, ['127.0.0.1'], path);
    }
    const elsewhere = await tokenOf({}, 'create/there');
    for (const path of ['sys/internal/ui/mounts', 'sys/internal/ui/mounts/kv/a', 'sys/internal/specs/openapi'])
      assert.equal((await call(active.url, 'GET', path, { token: elsewhere })).status, 403, path);
  });

  it('changes no lockout without sudo, and wraps nothing for longer than leases last', async () => {
    await policy('tuner', 'path "sys/mounts/*" { capabilities = ["read", "update"] }');
    const token = await tokenOf({ policies: ['tuner', 'default'] });
    const tune = (path) =>
      call(active.url, 'POST', `sys/mounts/${path}/tune`, {
        token,
        body: { user_lockout_config: { lockout_disable: true }, description: 'x' },
      });
    assert.equal((await tune('auth/userpass')).status, 403);
    assert.equal((await call(active.url, 'GET', 'sys/mounts/auth/userpass/tune', { token })).status, 200);
    assert.equal((await call(active.url, 'GET', 'sys/mounts/auth/userpass', { token })).body.data.type, 'userpass');
    const headers = { 'X-Vault-Wrap-TTL': '9000000000' };
    const wrapped = await call(active.url, 'POST', 'sys/wrapping/wrap', { token, headers, body: { a: 'b' } });
    assert.equal(wrapped.body.wrap_info.ttl, 32 * 24 * 3600);
  });
});
