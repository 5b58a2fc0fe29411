/**
 * One resource has one spelling: what a policy judges is what the handler uses. Each test is a way around a rule that worked
 * once, or one of its kind.
 */
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { Cluster, call } from '../harness/cluster.mjs';

let cluster;
let active;
let policies = 0;
before(async () => {
  cluster = await Cluster.start({ nodes: 3 });
  active = await cluster.active();
  for (const type of ['userpass', 'approle']) await ok('POST', `sys/auth/${type}`, { type });
  await ok('POST', 'sys/mounts/kv', { type: 'kv', options: { version: '2' } });
  for (const type of ['transit', 'ssh']) await ok('POST', `sys/mounts/${type}`, { type });
  await ok('PUT', 'sys/policies/acl/admin', { policy: 'path "*" { capabilities = ["read", "update", "sudo"] }' });
});
after(() => cluster?.stop());

const ask = (token, method, path, body, node = active) => call(node.url, method, path, { token, body });

/** As root; must go well. */
async function ok(method, path, body) {
  const answer = await cluster.request(active, method, path, { body });
  assert.ok(answer.status < 300, `${method} ${path}: ${answer.status} ${JSON.stringify(answer.body)}`);
  return answer.body;
}

/** A token that may do what the rules say, and no more. */
async function tokenFor(policy) {
  const name = `p${++policies}`;
  await ok('PUT', `sys/policies/acl/${name}`, { policy });
  const made = await ok('POST', 'auth/token/create', { policies: [name], no_default_policy: true });
  return made.auth.client_token;
}

const statuses = async (asked) => {
  const answers = [];
  for (const [key, answer] of asked) answers.push([key, (await answer()).status]);
  return answers;
};

describe('a deny holds for every spelling of a name', () => {
  /** What is denied, the grant around it, and the spellings that are the same thing. */
  const cases = [
    ['auth/userpass/users/NAME/password', 'auth/userpass/users/*', { password: 'taken' }, ['boss', 'Boss', 'BOSS']],
    ['auth/approle/role/NAME/secret-id', 'auth/approle/role/*', {}, ['boss', 'Boss', 'bosS']],
    ['sys/policies/acl/NAME', 'sys/policies/acl/*', { policy: '' }, ['boss', 'Boss', 'boSS']],
    ['sys/policy/NAME', 'sys/policy/*', { policy: '' }, ['café', 'CAFÉ', 'cafe\u0301', 'Cafe\u0301']],
    ['identity/entity/name/NAME', 'identity/entity/*', { metadata: {} }, ['kelvin', 'Kelvin', '\u212aelvin']],
    ['sys/config/ui/headers/NAME', 'sys/config/*', { values: ['x'] }, ['x-one', 'X-One']],
    ['sys/config/auditing/request-headers/NAME', 'sys/config/*', {}, ['x-one', 'X-ONE']],
  ];
  before(async () => {
    await ok('POST', 'auth/userpass/users/boss', { password: 'right' });
    await ok('POST', 'auth/approle/role/boss', {});
  });

  for (const [path, around, body, spellings] of cases) {
    it(path, async () => {
      const at = (name) => path.replace('NAME', name);
      const granted = `path "${around}" { capabilities = ["create", "update", "sudo"] }\n`;
      for (const written of spellings) {
        const token = await tokenFor(`${granted}path "${at(written)}" { capabilities = ["deny"] }`);
        for (const asked of spellings) {
          const { status } = await ask(token, 'POST', at(encodeURIComponent(asked)), body);
          assert.equal(status, 403, `a rule for ${written} let ${asked} pass`);
          const told = await ok('POST', 'sys/capabilities', { token, paths: [at(asked)] });
          assert.deepEqual(told.capabilities, ['deny'], `capabilities of ${asked} by a rule for ${written}`);
        }
      }
      // Through a pattern as well, and on a standby.
      const [first, other] = spellings;
      const standby = cluster.nodes.find((node) => node !== active);
      const token = await tokenFor(
        `${granted}path "${at(other).split(other)[0]}${other.slice(0, 2)}*" { capabilities = ["deny"] }`,
      );
      for (const node of [active, standby])
        assert.equal((await ask(token, 'POST', at(encodeURIComponent(first)), body, node)).status, 403);
    });
  }

  it('and so does a grant', async () => {
    const token = await tokenFor('path "auth/userpass/users/Boss" { capabilities = ["read"] }');
    assert.deepEqual(
      await statuses(['boss', 'BOSS'].map((name) => [name, () => ask(token, 'GET', `auth/userpass/users/${name}`)])),
      [
        ['boss', 200],
        ['BOSS', 200],
      ],
    );
    assert.equal((await ask(token, 'GET', 'auth/userpass/users/other')).status, 403);
  });

  it('and for a mount with a slash at its end, or without', async () => {
    const around = 'path "sys/*" { capabilities = ["read", "sudo"] }\n';
    const spellings = ['sys/mounts/kv', 'sys/mounts/kv/', 'sys/auth/userpass', 'sys/auth/userpass/'];
    for (const written of spellings) {
      const token = await tokenFor(`${around}path "${written}" { capabilities = ["deny"] }`);
      const denied = [];
      for (const asked of spellings) if ((await ask(token, 'GET', asked)).status === 403) denied.push(asked);
      const place = written.replace(/\/$/, '');
      assert.deepEqual(denied, [place, `${place}/`], `a rule for ${written}`);
      assert.equal((await ask(token, 'GET', 'sys/mounts')).status, 200);
    }
  });

  it('but secrets differ by case', async () => {
    const token = await tokenFor(
      'path "kv/data/*" { capabilities = ["create", "update"] }\npath "kv/data/Boss" { capabilities = ["deny"] }',
    );
    assert.equal((await ask(token, 'POST', 'kv/data/boss', { data: {} })).status, 200);
    assert.equal((await ask(token, 'POST', 'kv/data/Boss', { data: {} })).status, 403);
  });
});

describe('values of parameters are judged as they are used', () => {
  const rule = (path, more) => `path "${path}" { capabilities = ["create", "update", "sudo"]\n${more} }`;

  it('whatever stands beside an allowed policy', async () => {
    const token = await tokenFor(
      rule('auth/userpass/users/*', 'allowed_parameters = { "password" = [], "token_policies" = ["dev*"] }'),
    );
    const wrong = ['dev,admin', 'admin,dev', ['dev', 'admin'], ' dev , admin', '', [], 'dev,'];
    for (const value of wrong) {
      const { status } = await ask(token, 'POST', 'auth/userpass/users/eve', { password: 'x', token_policies: value });
      assert.equal(status, 403, JSON.stringify(value));
    }
    for (const value of ['dev', 'Dev1,dev2', ['dev'], ['dev1,admin']]) {
      const { status } = await ask(token, 'POST', 'auth/userpass/users/eve', { password: 'x', token_policies: value });
      assert.equal(status, 204, JSON.stringify(value));
      const { auth } = await ok('POST', 'auth/userpass/login/eve', { password: 'x' });
      assert.ok(!auth.policies.includes('admin'), JSON.stringify(value));
    }
  });

  it('in whatever form a denied policy is sent, and under its older name', async () => {
    const token = await tokenFor(
      rule('auth/+/users/*', 'denied_parameters = { "token_policies" = ["admin"] }') +
        rule('auth/approle/role/*', 'denied_parameters = { "policies" = ["Admin"] }'),
    );
    const forms = ['admin', 'x,admin', ' admin', 'Admin', ['x', 'ADMIN'], 'ad\u00admin', 'x, aDmin ,y'];
    for (const value of forms)
      for (const name of ['token_policies', 'policies'])
        for (const path of ['auth/userpass/users/eve', 'auth/approle/role/eve', 'auth/approle/role/boss/policies']) {
          const { status } = await ask(token, 'POST', path, { password: 'x', [name]: value });
          assert.equal(status, 403, `${path} ${name} ${JSON.stringify(value)}`);
        }
  });

  it('of tokens: policies, times under either name, metadata among others', async () => {
    const denied = '"policies" = ["admin"], "ttl" = ["1h"], "meta" = ["env=prod*"], "num_uses" = [0]';
    const token = await tokenFor(rule('auth/token/create', `denied_parameters = { ${denied} }`));
    const bodies = [
      { policies: ['Admin'] },
      { policies: 'ADMIN ' },
      { ttl: '60m' },
      { ttl: 3600 },
      { lease: '3600' },
      { meta: { a: 'b', env: 'prod' } },
      { meta: ['a=b', 'env=prod1'] },
      { meta: '{"env": "prod"}' },
      { num_uses: '0' },
      { num_uses: '' },
      { num_uses: false },
    ];
    for (const body of bodies)
      assert.equal((await ask(token, 'POST', 'auth/token/create', body)).status, 403, JSON.stringify(body));
    const fine = { policies: ['default'], ttl: '30m', meta: { env: 'dev' }, num_uses: 1 };
    assert.equal((await ask(token, 'POST', 'auth/token/create', fine)).status, 200);
  });

  it('in another field, or as another value, that does the same', async () => {
    const sudo = 'path "*" { capabilities = ["sudo"] }';
    const base64 = Buffer.from(sudo).toString('base64');
    const hash = `$2b$10$${'a'.repeat(53)}`;
    const cases = [
      ['auth/userpass/users/ned', '"password" = []', { password_hash: hash }],
      ['auth/userpass/users/ned', '"password" = ["weak*"]', { password_hash: hash }],
      ['sys/policies/acl/ned', '"policy" = ["*sudo*"]', { policy: base64 }, { policy: sudo.replace('su', '\\u0073u') }],
      ['sys/policy/ned', '"policy" = ["*sudo*"]', { rules: `${base64.slice(0, 20)}\n${base64.slice(20)}` }],
      ['sys/mounts/ned', '"options" = []', { type: 'kv', config: { options: { version: '2' } } }],
      [
        'sys/mounts/ned',
        '"type" = ["kv"]',
        { type: 'generic' },
        { type: 'kv-v2' },
        { type: 'plugin', plugin_name: 'kv' },
      ],
      ['auth/approle/role/ned', '"token_type" = ["batch"]', { token_type: 'default-batch' }],
      ['auth/token/roles/ned', '"allowed_policies" = ["admin"]', { allowed_policies_glob: 'adm*' }],
      ['sys/policies/acl/ned', '"expiration" = []', { policy: sudo, ttl: '1h' }],
      ['transit/sign/k', '"hash_algorithm" = ["sha1"]', { algorithm: 'sha1' }, { urlalgorithm: 'sha1' }],
      ['transit/hmac/k', '"algorithm" = ["sha2-224"]', { urlalgorithm: 'sha2-224' }],
      ['transit/hash', '"algorithm" = ["sha2-224"]', { urlalgorithm: 'sha2-224' }],
      ['kv/config', '"cas_required" = [false]', { cas_required: null }],
      ['sys/leases/revoke', '"lease_id" = ["kv/a"]', { url_lease_id: 'kv/a/' }, { url_lease_id: '/kv/a' }],
    ];
    for (const [path, denied, ...bodies] of cases) {
      const token = await tokenFor(rule(path, `denied_parameters = { ${denied} }`));
      for (const body of bodies)
        assert.equal((await ask(token, 'POST', path, body)).status, 403, `${path} ${JSON.stringify(body)}`);
    }
    const token = await tokenFor(rule('sys/mounts/ned', 'denied_parameters = { "type" = ["kv-v1"], "options" = [] }'));
    const fine = { type: 'kv-v2', config: { options: null, max_lease_ttl: '1h' } };
    assert.equal((await ask(token, 'POST', 'sys/mounts/ned', fine)).status, 204);
  });

  it('of SSH principals, of which a list has one in each item', async () => {
    await ok('POST', 'ssh/config/ca', { key_type: 'ed25519' });
    await ok('POST', 'ssh/roles/r', { key_type: 'ca', allow_user_certificates: true, allowed_users: 'deploy,root' });
    const token = await tokenFor(rule('ssh/issue/r', 'denied_parameters = { "valid_principals" = ["root"] }'));
    const statusOf = async (names) =>
      (await ask(token, 'POST', 'ssh/issue/r', { key_type: 'ed25519', valid_principals: names })).status;
    assert.deepEqual(await Promise.all([['deploy'], 'deploy,root', ['deploy,root']].map(statusOf)), [200, 403, 403]);
    assert.equal(await statusOf(['deploy,deploy']), 400);
  });

  it('where null is sent for what is required', async () => {
    const token = await tokenFor(rule('auth/token/create', 'required_parameters = ["ttl"]'));
    assert.equal((await ask(token, 'POST', 'auth/token/create', { ttl: null })).status, 403);
    assert.equal((await ask(token, 'POST', 'auth/token/create', { ttl: '1m' })).status, 200);
  });
});

describe('who may only create', () => {
  it('never overwrites, however many write at once, through all nodes', async () => {
    const creator = await tokenFor('path "kv/data/drop/*" { capabilities = ["create"] }');
    for (let round = 0; round < 6; round++) {
      const path = `kv/data/drop/${round}`;
      const writes = Array.from({ length: 50 }, (_, at) =>
        ask(creator, 'POST', path, { data: { by: `creator-${at}` } }, cluster.nodes[at % 3]),
      );
      const owner = await ask(cluster.token, 'POST', path, { data: { by: 'owner' } });
      const made = (await Promise.all(writes)).filter(({ status }) => status === 200);
      assert.equal(owner.status, 200);
      const newest = (await ok('GET', path)).data;
      assert.equal(newest.data.by, 'owner', `version ${newest.metadata.version}`);
      assert.ok(made.length <= 1, `${made.length} creators wrote`);
      assert.equal(newest.metadata.version, made.length + 1);
    }
  });
});

describe('a deny is in force', () => {
  const PROD = 'kv/data/prod';
  const BROAD = 'path "kv/data/*" { capabilities = ["read"] }\n';
  before(async () => {
    for (const name of ['prod', 'other', 'eva+hr@x.com', 'a/b'])
      await ok('POST', `kv/data/${name}`, { data: { a: 'b' } });
  });

  it('whatever letters the name of its policy has', async () => {
    await ok('PUT', 'sys/policies/acl/broad', { policy: BROAD });
    for (const name of ['no-prod™', 'm²', 'ΟΔΟΣ', 'ｎo', 'ﬁ']) {
      await ok('PUT', `sys/policies/acl/${encodeURIComponent(name)}`, {
        policy: `path "${PROD}" { capabilities = ["deny"] }`,
      });
      await ok('POST', 'auth/userpass/users/ann', { password: 'x', token_policies: ['broad', name] });
      const { auth } = await ok('POST', 'auth/userpass/login/ann', { password: 'x' });
      assert.equal((await ask(auth.client_token, 'GET', PROD)).status, 403, name);
      assert.equal((await ask(auth.client_token, 'GET', 'kv/data/other')).status, 200, name);
    }
  });

  it('whatever the value of its template is, or without one', async () => {
    const policy = `${BROAD}path "kv/data/{{identity.entity.name}}" { capabilities = ["deny"] }`;
    await ok('PUT', 'sys/policies/acl/own', { policy });
    await ok('POST', 'auth/userpass/users/eva', { password: 'x', token_policies: 'own' });
    const { auth } = await ok('POST', 'auth/userpass/login/eva', { password: 'x' });
    for (const name of ['prod', 'eva+hr@x.com', 'a/b']) {
      await ok('POST', `identity/entity/id/${auth.entity_id}`, { name });
      assert.equal((await ask(auth.client_token, 'GET', `kv/data/${name}`)).status, 403, name);
    }
    assert.equal((await ask(await tokenFor(policy), 'GET', PROD)).status, 403);
    const never = { policy: `path "kv/data/{{identity.entity.nope}}" { capabilities = ["deny"] }` };
    assert.equal((await ask(cluster.token, 'PUT', 'sys/policies/acl/never', never)).status, 400);
  });

  it('whatever stands beside it, or the policy is refused', async () => {
    const refused = [
      `path "${PROD}" { capabilities = ["deny"]\n capabilities = ["read"] }`,
      `path "kv/data/x" "${PROD}" { capabilities = ["deny"] }`,
    ];
    for (const policy of refused) {
      const { status, body } = await ask(cluster.token, 'PUT', 'sys/policies/acl/part', { policy });
      assert.equal(status, 400);
      assert.match(body.errors[0], /policy:\d+:\d+: /);
    }
    const bodies = [{ capabilities: ['read'] }, { capabilities: ['deny'] }];
    assert.equal((await ask(await tokenFor(JSON.stringify({ path: { [PROD]: bodies } })), 'GET', PROD)).status, 403);
  });
});
