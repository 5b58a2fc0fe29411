/** What withdrawn access obtained on the new primary keeps the report of lost writes unresolved. */
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { systemClock } from '../../libs/base/kernel/dist/index.js';
import { eventually } from '../harness/program.mjs';
import { DR, Site, caughtUp, link, switchOver } from '../harness/sites.mjs';

const LOGIN = { password: 'a-user-password' };
/** Policies that lead to a secret ID. The new primary deletes the second. */
const BROKERS = { broker: 'auth/approle/role/job/secret-id', deleted: 'auth/approle/*', role: 'auth/token/create/any' };
const grant = (path) => ({ policy: `path "${path}" { capabilities = ["update"] }` });

async function runCommands(site, { details }) {
  for (const command of details.commands) {
    const { code, stderr } = await site.cluster.cli(site.nodes[0], command.split(' ').slice(1));
    assert.equal(code, 0, stderr);
  }
}

describe('credentials from access whose withdrawal was lost', () => {
  let a, b, certificate;
  const [secretIds, tokens] = [{}, {}];

  const post = (site, path, body = {}, auth) => site.must('POST', path, body, auth && { token: auth.client_token });
  const isValid = async ({ client_token: token }) =>
    (await b.request('GET', 'auth/token/lookup-self', undefined, { token })).status === 200;
  const destroy = (site, role) => post(site, `auth/approle/role/${role}/secret-id/destroy`, secretIds[role]);
  const logIn = async (role, site = b) =>
    (await post(site, 'auth/approle/login', { role_id: role, ...secretIds[role] })).auth;
  const repeat = () =>
    a.cluster.cli(a.nodes[0], ['operator', 'replication', 'repeat-revocations', '-yes', b.nodes[0].url]);

  async function find(name) {
    await caughtUp(b, a);
    const { objects } = (await a.must('GET', `${DR}/secondary/lost-writes`)).data;
    return objects.find((object) => object.name === (secretIds[name]?.secret_id_accessor ?? name));
  }

  before(async () => {
    [a, b] = [await Site.start(), await Site.start()];
    await post(a, 'sys/auth/approle', { type: 'approle' });
    await post(a, 'sys/policies/acl/orphans', grant('auth/token/create-orphan'));
    for (const [role, type] of Object.entries({ batch: 'batch', service: 'service', both: 'batch' })) {
      await post(a, `auth/approle/role/${role}`, { role_id: role, token_type: type, token_policies: 'orphans' });
      secretIds[role] = (await post(a, `auth/approle/role/${role}/secret-id`)).data;
    }
    await post(a, 'sys/namespaces/team');
    await post(a, 'team/sys/auth/people', { type: 'userpass' });
    await post(a, 'team/auth/people/users/ann', { ...LOGIN, token_type: 'batch' });
    await post(a, 'sys/namespaces/ci');
    await post(a, 'ci/sys/auth/approle', { type: 'approle' });
    await post(a, 'ci/auth/approle/role/job', { role_id: 'job', secret_id_num_uses: 1 });
    for (const [name, path] of Object.entries(BROKERS)) {
      await post(a, `ci/sys/policies/acl/${name}`, grant(path));
      tokens[name] = (await post(a, 'ci/auth/token/create', { policies: [name] })).auth;
    }
    await post(a, 'sys/mounts/pki', { type: 'pki' });
    await post(a, 'pki/root/generate/internal', { common_name: 'root', key_type: 'ec', ttl: '100h' });
    await post(a, 'pki/roles/any', { allow_any_name: true, key_type: 'ec', ttl: '10h', generate_lease: true });
    await post(a, 'sys/policies/acl/issuer', grant('pki/issue/any'));
    await post(a, 'sys/policies/acl/harmless', grant('kv/a'));
    for (const name of ['issuer', 'orphans'])
      tokens[name] = (await post(a, 'auth/token/create', { policies: [name] })).auth;
    tokens.older = await logIn('service', a);
    tokens.olderOrphan = (await post(a, 'auth/token/create-orphan', {}, tokens.orphans)).auth;
    await link(a, b, 'b');
    await post(a, `${DR}/config`, { wait: 'none' });
    await b.kill();
    for (const role of Object.keys(secretIds)) await destroy(a, role);
    for (const path of ['team/auth/people/users/ann', 'sys/policies/acl/issuer', 'sys/policies/acl/harmless'])
      await a.must('DELETE', path);
    for (const { accessor } of ['orphans', ...Object.keys(BROKERS)].map((name) => tokens[name]))
      await post(a, 'auth/token/revoke-accessor', { accessor });
    await a.kill();

    await b.restart();
    await post(b, `${DR}/secondary/promote`, { force: true });
    for (const role of Object.keys(secretIds)) tokens[role] = await logIn(role);
    await destroy(b, 'both');
    await post(b, 'auth/token/renew-self', {}, tokens.older);
    tokens.successor = (await post(b, 'auth/token/create-orphan', {}, tokens.olderOrphan)).auth;
    await post(b, 'auth/token/revoke-self', {}, tokens.olderOrphan);
    tokens.ann = (await post(b, 'team/auth/people/login/ann', LOGIN)).auth;
    tokens.batchOrphan = (await post(b, 'auth/token/create-orphan', { type: 'batch' }, tokens.orphans)).auth;
    tokens.orphan = (await post(b, 'auth/token/create-orphan', {}, tokens.service)).auth;
    const ended = await logIn('service');
    tokens.untraced = (await post(b, 'auth/token/create-orphan', {}, ended)).auth;
    await post(b, 'auth/token/revoke-self', {}, ended);
    certificate = await post(b, 'pki/issue/any', { common_name: 'one' }, tokens.issuer);
    const { secret_id } = (await post(b, 'ci/auth/approle/role/job/secret-id', {}, tokens.broker)).data;
    tokens.job = (await post(b, 'ci/auth/approle/login', { role_id: 'job', secret_id })).auth;
    await b.must('DELETE', 'ci/sys/policies/acl/deleted');
    await a.restart();
    await a.until('it is fenced', ({ fenced }) => fenced);
    await post(a, `${DR}/secondary/update-primary`);
    await caughtUp(b, a);
  });
  after(() => Promise.all([a?.stop(), b?.stop()]));

  it('are revoked where they can be attributed, and others are kept', async () => {
    const { code, stderr } = await repeat();
    assert.equal(code, 2, stderr);
    for (const name of ['service', 'orphan', 'batchOrphan', 'ann'])
      assert.equal(await isValid(tokens[name]), false, name);
    for (const name of ['batch', 'both', 'untraced', 'issuer', 'older', 'successor'])
      assert.equal(await isValid(tokens[name]), true, name);
    assert.equal((await find('ann')).status, 'resolved');
  });

  for (const name of Object.keys(BROKERS))
    it(`include the login with a used-up secret ID that a token could create: ${name}`, async () => {
      const { status, details } = await find(tokens[name].accessor);
      assert.equal(status, 'changed');
      assert.ok(String(details.commands).includes(tokens.job.accessor));
    });

  it('include the leases and certificates that a deleted policy allowed', async () => {
    const object = await find('issuer');
    assert.deepEqual([object.status, (await find('harmless')).status], ['changed', 'resolved']);
    for (const id of [certificate.lease_id, certificate.data.serial_number])
      assert.ok(String(object.details.unknown).includes(id), id);
    await runCommands(b, object);
    assert.equal((await find('issuer')).status, 'resolved');
  });

  for (const [what, role, token] of [
    ['the orphan of a login that has ended', 'service', 'untraced'],
    ['the batch token of a secret ID', 'batch', 'batch'],
    ['that of a secret ID which the new primary had destroyed before the failback', 'both', 'both'],
  ])
    it(`include ${what}, until the listed commands end it`, async () => {
      const object = await find(role);
      assert.deepEqual([object?.status, await isValid(tokens[token])], ['changed', true]);
      await runCommands(b, object);
      assert.deepEqual([(await find(role)).status, await isValid(tokens[token])], ['resolved', false]);
    });

  it('exclude what is issued after everything was resolved', async () => {
    const broker = await find(tokens.broker.accessor);
    if (broker.status !== 'resolved') await runCommands(b, broker);
    assert.equal(await isValid(tokens.job), false);
    await post(b, 'auth/approle/role/batch/secret-id');
    const { code, stdout } = await repeat();
    assert.equal(code, 0, stdout);
  });
});

describe('clocks that differ', () => {
  const METHOD = { path: 'sys/auth/people', body: { type: 'userpass' }, name: 'auth/people/' };
  const POLICY = { path: 'sys/policies/acl/orphans', body: grant('auth/token/create-orphan'), name: 'orphans' };
  const USER = { path: 'auth/people/users/ann', body: { ...LOGIN, token_type: 'batch' }, name: 'ann' };
  const ROLE = {
    path: 'auth/jobs/role/job',
    body: { role_id: 'job', bind_secret_id: false, token_bound_cidrs: '127.0.0.0/8', token_type: 'batch' },
    name: 'job',
  };
  const BEHIND_MS = -600_000;
  const EXPIRED = {
    name: 'a'.repeat(64),
    withdraw: (site) =>
      site.must('POST', 'auth/token/revoke-batch', {
        id: EXPIRED.name,
        expire_time: new Date(Date.now() + BEHIND_MS / 2).toISOString(),
      }),
  };

  const logIn = async (site) => (await site.must('POST', 'auth/people/login/ann', LOGIN)).auth;
  const rotateBatchKey = async (site) => {
    for (const step of ['', '/retire']) await site.must('POST', `sys/rotate/batch-token-key${step}`);
  };

  async function createOrphan(site) {
    const { client_token: token } = (await site.must('POST', 'auth/token/create', { policies: ['orphans'] })).auth;
    return (await site.must('POST', 'auth/token/create-orphan', {}, { token })).auth.accessor;
  }

  async function failOverAndBack(a, b, lose) {
    for (const { balancer } of [a, b]) balancer.cut();
    await a.until('it is alone', ({ secondaries }) => secondaries[0].connection_status === 'disconnected');
    await lose();
    await eventually('a promotion', () => b.must('POST', `${DR}/secondary/promote`));
    for (const { balancer } of [a, b]) balancer.heal();
    await a.until('it is fenced', ({ fenced }) => fenced);
    await a.must('POST', `${DR}/secondary/update-primary`);
    await caughtUp(b, a);
  }

  /** The clock of `a` is 30 s behind. `withClockAt` sets that of `b`. `whileAhead` stands for a leader of `b` whose clock is ahead of the next one's. */
  async function loseDeletion(t, nodes, { path, body, name, withdraw }) {
    let primaryOffsetMs = 0;
    const runtimeWith = (offsetMs) => () => ({ clock: { ...systemClock, nowMs: () => Date.now() + offsetMs() } });
    const a = await Site.start({ balanced: true, nodes, runtime: runtimeWith(() => -30_000) });
    const b = await Site.start({ balanced: true, runtime: runtimeWith(() => primaryOffsetMs) });
    t.after(() => Promise.all([a.stop(), b.stop()]));
    async function withClockAt(offsetMs, work) {
      primaryOffsetMs = offsetMs;
      return work().finally(() => (primaryOffsetMs = 0));
    }
    const whileAhead = (work) => withClockAt(4000, work);
    if (name === USER.name) await a.must('POST', METHOD.path, METHOD.body);
    if (name === ROLE.name) await a.must('POST', 'sys/auth/jobs', { type: 'approle' });
    if (path) await a.must('POST', path, body);
    await link(a, b, 'b');
    await failOverAndBack(a, b, () => (withdraw ? withdraw(a) : a.must('DELETE', path)));
    const { objects } = (await a.must('GET', `${DR}/secondary/lost-writes`)).data;
    const { id } = objects.find((object) => object.name === name);
    const list = async () => (await a.must('GET', `${DR}/secondary/lost-writes`)).data.objects.find((o) => o.id === id);
    return { a, b, id, list, whileAhead, withClockAt };
  }

  function assertExposed({ status, details }, when) {
    assert.equal(status, 'changed', when);
    assert.match(String(details.unknown), /^batch tokens/);
  }

  it("leave the dating to the primary's, through every node and after a restart", async (t) => {
    const { a, b, id, list } = await loseDeletion(t, 3, METHOD);
    // The mount can still issue batch tokens with the new key.
    await rotateBatchKey(b);
    await b.must('DELETE', METHOD.path);
    await caughtUp(b, a);
    for (const node of a.nodes)
      assertExposed((await a.must('GET', `${DR}/secondary/lost-writes/${id}`, undefined, { node })).data, node.id);

    for (const { balancer } of [a, b]) balancer.cut();
    await a.kill();
    await a.restart();
    assertExposed(await list(), 'before the first response of the primary');
    for (const { balancer } of [a, b]) balancer.heal();
    await caughtUp(b, a);
    assertExposed(await list(), 'after it');

    await rotateBatchKey(b);
    await caughtUp(b, a);
    assert.equal((await list()).status, 'resolved');
  });

  async function assertListed(list, accessor) {
    for (const when of ['first read', 'second read'])
      assert.ok(String((await list()).details?.commands).includes(accessor), when);
  }

  it('hide no token that was obtained just before a switchover', async (t) => {
    const { a, b, list } = await loseDeletion(t, 1, POLICY);
    const accessor = await createOrphan(b);
    await b.must('DELETE', POLICY.path);
    await switchOver(b, a);
    await assertListed(list, accessor);
  });

  it('hide no token that a leader dated after the first read', async (t) => {
    const { a, b, list, whileAhead } = await loseDeletion(t, 1, POLICY);
    const accessor = await whileAhead(() => createOrphan(b));
    await b.must('DELETE', POLICY.path);
    await caughtUp(b, a);
    await assertListed(list, accessor);
  });

  it('hide no token that is dated before the promotion', async (t) => {
    const { a, b, list, withClockAt } = await loseDeletion(t, 1, POLICY);
    const accessor = await withClockAt(BEHIND_MS, () => createOrphan(b));
    await b.must('DELETE', POLICY.path);
    await caughtUp(b, a);
    await assertListed(list, accessor);
  });

  it('spare no batch token that is dated before the promotion', async (t) => {
    const { a, b, list, withClockAt } = await loseDeletion(t, 1, USER);
    const { client_token: token } = await withClockAt(BEHIND_MS, () => logIn(b));
    await b.must('DELETE', USER.path);
    await caughtUp(b, a);
    const { status } = await b.request('GET', 'auth/token/lookup-self', undefined, { token });
    assert.deepEqual([(await list()).status, status], ['resolved', 403]);
  });

  it('hide no change of an entity that is dated before the promotion', async (t) => {
    const { a, b, list, withClockAt } = await loseDeletion(t, 1, USER);
    const { entity_id: id } = await logIn(b);
    await b.must('POST', 'sys/policies/acl/admin', grant('sys/auth/*'));
    for (const policies of [['admin'], []])
      await withClockAt(BEHIND_MS, () => b.must('POST', `identity/entity/id/${id}`, { policies }));
    await b.must('DELETE', USER.path);
    await caughtUp(b, a);
    assertExposed(await list());
  });

  it('hide no token that has expired only on the former primary', async (t) => {
    const { a, b, list, withClockAt } = await loseDeletion(t, 1, POLICY);
    await withClockAt(BEHIND_MS, async () => {
      const { client_token: token } = (await b.must('POST', 'auth/token/create', { policies: ['orphans'] })).auth;
      await b.must('POST', 'auth/token/create-orphan', { type: 'batch', ttl: '2m' }, { token });
      await b.must('DELETE', POLICY.path);
      await caughtUp(b, a);
      assert.match(String((await list()).details.commands), /revoke-batch id=/);
    });
  });

  it('keep a lost revocation open until its token has expired on both sites', async (t) => {
    const { a, b, list, withClockAt } = await loseDeletion(t, 1, EXPIRED);
    async function status() {
      // The response that brings this write tells the primary's time.
      await b.must('POST', POLICY.path, POLICY.body);
      await caughtUp(b, a);
      return (await list()).status;
    }
    assert.deepEqual([await withClockAt(BEHIND_MS, status), await status()], ['open', 'changed']);

    for (const { balancer } of [a, b]) balancer.cut();
    await a.kill();
    await a.restart();
    assert.equal((await list()).status, 'changed', "without the primary's time");
  });

  it('drop no such revocation at the next failback', async (t) => {
    const { a, b, list, withClockAt } = await loseDeletion(t, 1, EXPIRED);
    const status = () =>
      withClockAt(BEHIND_MS, async () => {
        await b.must('POST', 'auth/token/create');
        await caughtUp(b, a);
        return (await list())?.status;
      });
    assert.equal(await status(), 'open');
    await switchOver(b, a);
    await caughtUp(a, b);
    await failOverAndBack(a, b, () => a.must('POST', 'auth/token/create'));
    assert.equal(await status(), 'open');
  });

  it('let no earlier key rotation count as later', async (t) => {
    const { a, b, list, whileAhead } = await loseDeletion(t, 1, METHOD);
    await whileAhead(() => rotateBatchKey(b));
    await b.must('DELETE', METHOD.path);
    await caughtUp(b, a);
    for (const when of ['first read', 'second read']) assertExposed(await list(), when);
  });

  it('let no revocation count that is earlier, or ends at a given time', async (t) => {
    const { a, b, list, whileAhead } = await loseDeletion(t, 1, ROLE);
    const logInJob = async () => (await b.must('POST', 'auth/jobs/login', { role_id: 'job' })).auth;
    const { entity_id } = await logInJob();
    const revoke = (more) => b.must('POST', 'auth/token/revoke-batch', { entity_id, ...more });
    const status = async () => caughtUp(b, a).then(async () => (await list()).status);
    await whileAhead(() => revoke().then(logInJob));
    await b.must('DELETE', ROLE.path);
    assert.deepEqual([await status(), await status()], ['changed', 'changed']);
    await whileAhead(() => revoke({ issued_before: new Date(Date.now() + 4000).toISOString() }));
    assert.equal(await status(), 'changed');
    await whileAhead(revoke);
    assert.equal(await status(), 'resolved');
  });
});
