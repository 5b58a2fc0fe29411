/** Logins by LDAP on a node and through a standby: guesses, and directories that are slow, gone or misconfigured. */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { createServer } from 'node:net';
import { after, before, beforeEach, describe, it } from 'node:test';
import { runSlapd } from '../../libs/testing/dist/databases/index.js';
import { Cluster, call } from '../harness/cluster.mjs';
import { freePort } from '../harness/program.mjs';

let cluster;
let active;
let standby;
let slapd;
/** Takes connections, and says nothing. */
const silent = createServer((socket) => socket.on('error', () => undefined).resume());

/** Costs the directory a tenth of a second or more. */
const SLOW_HASH =
  '{ARGON2}$argon2i$v=19$m=32768,t=3,p=1$7jwwXZ/h/TizMPhqKoPB3g$GmFP6EW6KzOzjLL2YJRlzXIgLg9/IyZotb0PCjbnTiw';
const SLOW = Array.from({ length: 5 }, (_, number) => `slow-${number}`);
const slowEntry = (uid) => `
dn: uid=${uid},ou=people,dc=example,dc=com
objectClass: inetOrgPerson
uid: ${uid}
cn: ${uid}
sn: ${uid}
userPassword: ${SLOW_HASH}
`;

const ADMIN = { binddn: 'cn=admin,dc=example,dc=com', bindpass: 'admin-pw' };

/** Each node has a second listener, whose requests have six seconds. */
const hastyPorts = { 'node-1': await freePort(), 'node-2': await freePort() };
const hastyListener = (port) =>
  `listener "tcp" {\n  address = "127.0.0.1:${port}"\n  tls_disable = true\n  max_request_duration = "6s"\n}\n`;

before(async () => {
  const ldif = readFileSync(new URL('../conformance/services/ldap.ldif', import.meta.url), 'utf8');
  [slapd, cluster] = await Promise.all([
    runSlapd({ ldif: `${ldif}${SLOW.map(slowEntry).join('')}`, settings: ['moduleload argon2'] }),
    Cluster.start({ nodes: 2, settings: (node) => hastyListener(hastyPorts[node.id]) }),
  ]);
  await new Promise((resolve) => silent.listen(0, '127.0.0.1', resolve));
  await look();
  await cluster.mountKv();
});
// On a busy machine the lead may move by itself.
beforeEach(look);
after(async () => {
  silent.close();
  await cluster?.stop();
  await slapd?.program.remove();
});

async function look() {
  active = await cluster.active();
  [standby] = await cluster.standbys();
}

/** As root; must go well. */
async function ok(method, path, body) {
  const answer = await cluster.request(active, method, path, { body });
  assert.ok(answer.status < 300, `${method} ${path}: ${answer.status} ${JSON.stringify(answer.body)}`);
  return answer.body;
}

async function enable(mount, port, config = {}) {
  await ok('POST', `sys/auth/${mount}`, { type: 'ldap' });
  const url = `ldap://127.0.0.1:${port}`;
  const groups = { groupdn: 'ou=groups,dc=example,dc=com', groupfilter: '(member={{.UserDN}})' };
  const users = { userdn: 'ou=people,dc=example,dc=com', userattr: 'uid' };
  await ok('POST', `auth/${mount}/config`, { url, ...users, ...groups, ...ADMIN, ...config });
}

const login = (mount, name, password, node = active) =>
  call(node.url, 'POST', `auth/${mount}/login/${encodeURIComponent(name)}`, { body: { password }, timeoutMs: 60_000 });
/** What a client is told. */
const told = ({ status, body }) => `${status} ${JSON.stringify(body.errors)}`;

describe('guesses', () => {
  it('are answered alike for all names, and told nothing', async () => {
    await enable('guessed', slapd.port);
    const refusal = '400 ["ldap operation failed: failed to bind as user"]';
    for (const node of [active, standby])
      for (const name of ['bob', 'nobody', '*', 'bob)(uid=*'])
        assert.equal(told(await login('guessed', name, 'wrong', node)), refusal);
  });

  it('take as long for names that nobody has, however slow the hashes are', async () => {
    await enable('timed', slapd.port);
    const took = { known: [], unknown: [] };
    const time = async (kind, name) => {
      const startMs = performance.now();
      assert.equal((await login('timed', name, 'wrong')).status, 400);
      took[kind].push(performance.now() - startMs);
    };
    for (const name of SLOW) {
      await time('known', name);
      await time('unknown', `no-${name}`);
    }
    const [known, unknown] = Object.values(took).map((times) => times.sort((a, b) => a - b)[2]);
    assert.ok(known > 20, `hashes take no time: ${known} ms`);
    assert.ok(unknown > known / 2 && unknown < known * 2, `${known} ms for users, ${unknown} ms for others`);
  });

  it('lock a user out, whatever the spelling and the node', async () => {
    await enable('locked', slapd.port);
    const spellings = ['ann', 'ANN', ' ann ', '\uff41nn', '\uff21NN '];
    for (const [at, name] of spellings.entries())
      assert.equal((await login('locked', name, 'wrong', at % 2 ? active : standby)).status, 400, name);
    for (const name of spellings)
      assert.equal(told(await login('locked', name, 'ann-pw')), '403 ["permission denied"]');
    assert.equal((await login('locked', 'bob', 'bob-pw')).status, 200);
  });

  it('by names with more accents in a row than any language has are not put in order', async () => {
    await enable('accents', slapd.port);
    // The order costs the square of their number. A lock shows whether two orders were made one.
    const locksOtherOrder = async (count) => {
      const [above, below] = ['\u0301'.repeat(count), '\u0323'.repeat(count)];
      for (let times = 0; times < 5; times++)
        assert.equal((await login('accents', `a${above}${below}`, 'wrong', standby)).status, 400);
      assert.equal((await login('accents', `a${above}${below}`, 'wrong')).status, 403);
      return (await login('accents', `a${below}${above}`, 'wrong')).status === 403;
    };
    assert.equal(await locksOtherOrder(2), true);
    assert.equal(await locksOtherOrder(100), false);
  });

  it('count together by whichever name the directory finds the user, and do not tell that it is one', async () => {
    await enable('named', slapd.port, { userfilter: '(|(uid={{.Username}})(mail={{.Username}}))' });
    const refusal = '400 ["ldap operation failed: failed to bind as user"]';
    assert.equal((await login('named', 'ann@example.com', 'ann-pw')).status, 200);
    for (let times = 0; times < 5; times++) assert.equal(told(await login('named', 'ann', 'wrong')), refusal);
    assert.equal(told(await login('named', 'ann@example.com', 'ann-pw', standby)), refusal);
    assert.equal((await login('named', 'bob', 'bob-pw')).status, 200);
    const { accessor } = (await ok('GET', 'sys/auth/named')).data;
    await ok('POST', `sys/locked-users/${accessor}/unlock/ann`, {});
    assert.equal((await login('named', 'ann@example.com', 'ann-pw')).status, 200);
  });
});

describe('a directory that fails', () => {
  it('locks nobody out', async () => {
    await enable('mistaken', slapd.port, { bindpass: 'wrong' });
    for (let times = 0; times < 7; times++)
      assert.match(told(await login('mistaken', 'ann', 'ann-pw')), /^400 .*failed to bind with the BindDN user/);
    await ok('POST', 'auth/mistaken/config', ADMIN);
    assert.equal((await login('mistaken', 'ann', 'ann-pw')).status, 200);
  });

  it('is given up in time, and keeps nobody else waiting', async () => {
    await enable('silent', silent.address().port, { request_timeout: 5 });
    const waiting = Array.from({ length: 100 }, (_, number) => login('silent', `user-${number}`, 'x'));
    let answered = 0;
    for (const each of waiting) each.then(() => answered++);
    await ok('POST', 'kv/a', { a: 'b' });
    await enable('other', slapd.port);
    assert.equal((await login('other', 'ann', 'ann-pw')).status, 200);
    assert.equal(answered, 0, 'others were answered first');
    const answers = (await Promise.all(waiting)).map(told);
    for (const answer of answers)
      assert.match(answer, /^(400 .*no response within 5 s|503 .*too many logins are waiting)/);
    assert.match(answers[0], /no response/);
    await ok('DELETE', 'sys/auth/silent');
  });

  it('is named before the time of the request is over, by logins and by the engine', async () => {
    const url = `ldap://127.0.0.1:${silent.address().port}`;
    await enable('mute', silent.address().port);
    await ok('POST', 'sys/mounts/mute', { type: 'ldap' });
    // The rotation of an account that both mounts use would be rejected before it connects.
    await ok('POST', 'mute/config', { url, ...ADMIN, binddn: 'cn=engine,dc=example,dc=com' });
    const ldif = 'dn: cn={{.Username}},dc=example,dc=com\n';
    const role = { creation_ldif: `${ldif}objectClass: person\n`, deletion_ldif: `${ldif}changetype: delete\n` };
    await ok('POST', 'mute/role/any', role);
    const ask = (method, path, body) =>
      call(`http://127.0.0.1:${hastyPorts[standby.id]}`, method, path, { token: cluster.token, body });
    const answers = await Promise.all([
      ask('POST', 'auth/mute/login/ann', { password: 'x' }),
      ask('POST', 'auth/mute/config/rotate-root', {}),
      ask('GET', 'mute/creds/any'),
      ask('POST', 'mute/rotate-root', {}),
    ]);
    for (const answer of answers) assert.match(told(answer), new RegExp(`no response from .?"${url}.*request_timeout`));
  });
});

describe('a token', () => {
  it('is renewed as long as the directory says the same of its user', async () => {
    await enable('renewed', slapd.port, { token_ttl: '1h' });
    await ok('POST', 'auth/renewed/groups/engineers', { policies: 'eng' });
    const { auth } = (await login('renewed', 'bob', 'bob-pw')).body;
    assert.deepEqual(auth.policies, ['default', 'eng']);
    const renew = () => call(standby.url, 'POST', 'auth/token/renew-self', { token: auth.client_token, body: {} });
    assert.equal((await renew()).status, 200);
    await ok('POST', 'auth/renewed/groups/engineers', { policies: 'other' });
    assert.match(told(await renew()), /policies have changed, not renewing/);
  });

  it('has the policies of external groups as long as the directory says so', async () => {
    await enable('grouped', slapd.port);
    const accessor = (await ok('GET', 'sys/auth')).data['grouped/'].accessor;
    const { id } = (await ok('POST', 'identity/group', { type: 'external', policies: 'outside' })).data;
    await ok('POST', 'identity/group-alias', { name: 'admins', mount_accessor: accessor, canonical_id: id });
    const policiesOf = async (name) => (await login('grouped', name, `${name}-pw`)).body.auth.identity_policies ?? [];
    assert.deepEqual(await policiesOf('ann'), ['outside']);
    assert.deepEqual(await policiesOf('bob'), []);
    await ok('POST', 'auth/grouped/config', { groupfilter: '(cn=nobody)' });
    assert.deepEqual(await policiesOf('ann'), []);
  });
});
