/** Two sites of two nodes each: setup, what a secondary serves, keys, switchover and a drill. */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { after, before, describe, it } from 'node:test';
import { setTimeout as pause } from 'node:timers/promises';
import { call } from '../harness/cluster.mjs';
import { eventually } from '../harness/program.mjs';
import { DR, Site, assertEqualCopy, caughtUp, invite, link, metric, switchOver } from '../harness/sites.mjs';

const DISABLED = /path disabled in replication DR secondary mode/;

describe('disaster recovery replication', () => {
  let a;
  let b;
  let ownToken;
  let used;
  before(async () => {
    // The primary has auto-unseal and seal-wrapped values; the secondary has key shares.
    [a, b] = await Promise.all([Site.start({ nodes: 2, sealKey: '01'.repeat(32) }), Site.start({ nodes: 2 })]);
    ownToken = b.cluster.token;
    await a.must('POST', 'sys/mounts/kv', { type: 'kv', seal_wrap: true });
    await a.must('POST', 'kv/before', { value: 'bootstrap' });
  });
  after(() => Promise.all([a?.stop(), b?.stop()]));

  const valueAt = async (site, name, options) => (await site.must('GET', `kv/${name}`, undefined, options)).data.value;
  const healthOf = (site, query = '') =>
    Promise.all(site.nodes.map(async ({ url }) => (await call(url, 'GET', `sys/health${query}`)).status));

  it('is off at first', async () => {
    assert.deepEqual((await a.must('GET', 'sys/replication/status')).data, { mode: 'disabled' });
    assert.deepEqual(await a.status(), { mode: 'disabled' });
    await a.refuses('POST', `${DR}/primary/secondary-token`, { id: 'b' }, 400, /not a DR primary/);
    await a.refuses('POST', `${DR}/secondary/promote`, {}, 400, /not a DR secondary/);
    await a.refuses(
      'POST',
      `${DR}/primary/enable`,
      { primary_cluster_addr: 'http://a/b' },
      400,
      /^primary_cluster_addr:/,
    );
  });

  it('rejects a token that is malformed, expired, replaced or encrypted for another cluster', async () => {
    const refused = (token, text) => b.refuses('POST', `${DR}/secondary/enable`, { token }, 400, text);
    await eventually('all nodes have reported their version', () => invite(a, 'b'));
    await refused('hvs.something', /^token: expected an activation token/);
    const expiring = await invite(a, 'b', { ttl: 1 });
    await pause(1100);
    await eventually('it is rejected as expired', async () => (await refused(expiring, /has expired/)) ?? true);
    const replaced = await invite(a, 'b');
    const { data } = await a.must('POST', `${DR}/secondary/generate-public-key`);
    await refused(await invite(a, 'b', data), /encrypted for another cluster/);
    await refused(replaced, /revoked, or replaced/);
    await a.refuses(
      'POST',
      `${DR}/primary/secondary-token`,
      { id: 'b', secondary_public_key: 'x' },
      400,
      /^secondary_public_key:/,
    );
    await a.refuses('POST', `${DR}/primary/secondary-token`, { id: 'a b' }, 400, /^id:/);
    await a.refuses('POST', `${DR}/secondary/enable`, { token: replaced }, 400, /already a DR primary/);
    assert.deepEqual(await b.status(), { mode: 'disabled' });
  });

  it('copies the primary, after force where the secondary holds data', async () => {
    await b.must('POST', 'sys/mounts/own', { type: 'kv' });
    used = await invite(a, 'b', (await b.must('POST', `${DR}/secondary/generate-public-key`)).data);
    await b.refuses('POST', `${DR}/secondary/enable`, { token: used }, 400, /use force=true/);
    await link(a, b, 'b', { token: used, force: true });
    assert.match(b.cluster.logs(1e6), /saved the state of this cluster before replacing it.*before-\w+\.snap/);
    const [primary, secondary] = [await a.status(), await b.status()];
    assert.equal(secondary.cluster_id, primary.cluster_id);
    assert.deepEqual([primary.state, primary.known_secondaries], ['running', ['b']]);
    assert.deepEqual([secondary.connection_state, secondary.ready_to_promote], ['ready', true]);
    assert.match(secondary.primaries[0].clock_skew_ms, /^-?\d+$/);
    assert.equal(await assertEqualCopy(b), (await a.status()).merkle_root);
    assert.deepEqual(
      [await metric(a, 'core_replication_dr_primary'), await metric(b, 'replication_dr_connected')],
      [1, 1],
    );
  });

  it('serves only its own paths on every node of a secondary', async () => {
    await eventually('472', async () => (await healthOf(b, '?standbyok=true')).every((status) => status === 472));
    assert.deepEqual(await healthOf(b, '?drsecondarycode=200'), [200, 200]);
    for (const node of b.nodes) {
      await b.refuses('GET', 'kv/before', undefined, 400, DISABLED, { node });
      await b.refuses('POST', 'kv/new', { value: 1 }, 400, DISABLED, { node });
      await b.refuses('POST', 'sys/rotate', {}, 400, DISABLED, { node });
      await b.refuses('POST', 'auth/token/create', {}, 400, DISABLED, { node });
      const { data } = await b.must('GET', 'sys/replication/status', undefined, { node, token: '' });
      assert.deepEqual([data.dr.state, data.performance], ['stream-wals', { mode: 'disabled' }]);
    }
  });

  it("goes by the primary's tokens and policies on a secondary", async () => {
    await a.must('POST', 'sys/policy/peers', {
      policy: 'path "sys/storage/raft/configuration" { capabilities = ["update"] }',
    });
    const tokenOf = async (body) => (await a.must('POST', 'auth/token/create-orphan', body)).auth.client_token;
    const [batch, counted] = [await tokenOf({ policies: ['peers'], type: 'batch' }), await tokenOf({ num_uses: 5 })];
    await caughtUp(a, b);
    const listed = await b.must('POST', 'sys/storage/raft/configuration', { dr_operation_token: batch }, { token: '' });
    assert.deepEqual([listed.data.config.servers.length, listed.warnings], [2, null]);
    for (const token of [batch, ownToken, ''])
      await b.refuses('POST', `${DR}/secondary/promote`, { dr_operation_token: token }, 403, /permission denied/, {
        token: '',
      });
    await b.refuses('POST', `${DR}/secondary/promote`, {}, 403, /cannot count the uses/, { token: counted });
    await b.refuses('POST', `${DR}/secondary/promote`, {}, 400, /demote (it|that) first/);
  });

  it("makes an operation token from the secondary's own shares", async () => {
    const below = `${DR}/secondary/generate-operation-token`;
    await b.refuses('POST', `${below}/attempt`, {}, 403, /permission denied/, { token: '' });
    const { nonce, otp } = await b.must('POST', `${below}/attempt`, {});
    await b.refuses('POST', `${below}/update`, { nonce, key: a.cluster.keys[0] }, 400, /incorrect.*secondary's own/);
    const made = await b.must('POST', `${below}/update`, { nonce, key: b.cluster.keys[0] });
    const { token } = (await b.must('POST', 'sys/decode-token', { encoded_token: made.encoded_token, otp })).data;
    const state = `sys/storage/raft/autopilot/state?dr_operation_token=${token}`;
    for (const node of b.nodes) await b.must('GET', state, undefined, { node, token: '' });
    await a.refuses('GET', 'kv/before', undefined, 403, /permission denied/, { token });
    await b.refuses('GET', 'kv/before', undefined, 400, DISABLED, { token });
    await b.must('POST', `${DR}/secondary/operation-token/delete`, { dr_operation_token: token }, { token: '' });
    await b.refuses('GET', state, undefined, 403, /permission denied/, { token: '' });
  });

  it('follows rotations, new leaders and restarts of both sites without another snapshot', async () => {
    await a.must('POST', 'sys/rotate');
    await a.must('POST', 'kv/rotated', { value: 'new key' });
    const { nonce } = await b.must('POST', 'sys/rekey/init', { secret_shares: 1, secret_threshold: 1 });
    b.cluster.keys = (await b.must('POST', 'sys/rekey/update', { nonce, key: b.cluster.keys[0] })).keys_base64;
    await Promise.all([a.must('POST', 'sys/step-down'), b.must('POST', 'sys/step-down')]);
    await caughtUp(a, b);
    await b.kill();
    await a.must('POST', 'sys/rotate');
    await a.must('POST', 'kv/meanwhile', { value: 'spooled' });
    await b.restart();
    await caughtUp(a, b);
    await assertEqualCopy(b);
    assert.equal(b.cluster.logs(1e7).match(/installed a snapshot from the DR primary/g).length, 1);
  });

  it('switches over and back under load, and loses no acknowledged write', async () => {
    const acknowledged = [];
    let isWriting = true;
    const write = async (node) => {
      for (let count = 0; isWriting; count++) {
        const name = `load-${node.apiPort}-${count}`;
        const { status } = await a.request('POST', `kv/${name}`, { value: name }, { node });
        if (status === 204) acknowledged.push(name);
        await pause(status === 204 ? 5 : 25);
      }
    };
    const writers = Promise.all([...a.nodes, ...b.nodes].map(write));
    const index = (await a.request('POST', 'kv/index', { value: 1 })).headers.get('x-vault-index');
    try {
      for (const [from, to] of [
        [a, b],
        [b, a],
        [a, b],
      ]) {
        const before = acknowledged.length;
        await eventually('writes', async () => acknowledged.length > before + 10);
        await switchOver(from, to);
        for (const node of from.nodes) await from.refuses('GET', 'kv/before', undefined, 400, DISABLED, { node });
        await caughtUp(to, from);
      }
    } finally {
      isWriting = false;
      await writers;
    }
    const stored = new Set((await b.must('LIST', 'kv')).data.keys);
    assert.deepEqual(
      acknowledged.filter((name) => !stored.has(name)),
      [],
    );
    for (const node of b.nodes) {
      const options = { node, headers: { 'X-Vault-Index': index } };
      assert.equal(await valueAt(b, 'before', options), 'bootstrap');
      assert.equal(await valueAt(b, 'meanwhile', options), 'spooled');
    }
    assert.deepEqual([(await b.status()).generation, (await b.must('GET', 'sys/key-status')).data.term], [4, 6]);
    await assertEqualCopy(a);
    assert.doesNotMatch(a.cluster.logs(1e7), /downloading a snapshot/);
  });

  it('can take a demotion back', async () => {
    await b.must('POST', `${DR}/primary/demote`);
    await b.must('POST', `${DR}/secondary/promote`);
    await b.must('POST', 'kv/again', { value: 'promoted again' });
    await caughtUp(b, a);
    assert.equal((await a.status()).primary_demoted, false);
  });

  it('lets the documented emergency token recover and promote, but not copy data', async () => {
    const page = readFileSync(new URL('../../docs/operations/replication.md', import.meta.url), 'utf8');
    await b.must('POST', 'sys/policies/acl/emergency', { policy: /dr - <<'EOF'\n(.*?)EOF/s.exec(page)[1] });
    const as = { token: (await b.must('POST', 'auth/token/create', { policies: ['emergency'] })).auth.client_token };
    await caughtUp(b, a);
    await b.refuses('POST', `${DR}/primary/secondary-token`, { id: 'own' }, 403, /denied/, as);
    await a.refuses('POST', `${DR}/secondary/disable`, {}, 403, /denied/, as);
    await a.refuses('POST', `${DR}/secondary/update-primary`, { token: 'other' }, 403, /denied/, as);
    const address = `https://127.0.0.1:${b.nodes[0].clusterPort}`;
    for (const body of [{ token: '' }, { update_primary_addrs: [address] }])
      await a.refuses('POST', `${DR}/secondary/update-primary`, body, 403, /denied/, as);
    await a.refuses('POST', `${DR}/secondary/promote`, { primary_cluster_addr: address }, 403, /denied/, as);
    await a.refuses('POST', `${DR}/secondary/generate-operation-token/attempt`, {}, 403, /denied/, as);
    await a.refuses('GET', 'sys/storage/raft/snapshot', undefined, 403, /denied/, as);
    for (const path of ['configuration', 'autopilot/state'])
      await a.must('GET', `sys/storage/raft/${path}`, undefined, as);
    assert.notEqual((await a.request('GET', `${DR}/secondary/lost-writes`, undefined, as)).status, 403);
    await b.must('POST', `${DR}/primary/demote`);
    await b.must('POST', `${DR}/secondary/promote`, {}, as);
    await caughtUp(b, a);
    await a.must('POST', `${DR}/secondary/update-primary`, {}, as);
    // On the primary, so that no new copy is under way during the next test.
    await b.must('POST', 'sys/replication/recover', {}, as);
    await caughtUp(b, a);
  });

  it('runs a drill that warns of a strict primary, and joins again with a new token', async () => {
    const { secondary_id: id } = await a.status();
    await b.must('POST', `${DR}/config`, { strict: true });
    await caughtUp(b, a);
    const started = await a.must('POST', `${DR}/secondary/disable`);
    assert.match(started.warnings.join(), /writes to it are discarded.*only secondary.*strict=true/);
    await b.must('POST', `${DR}/config`, { strict: false });
    assert.deepEqual(await a.status(), { mode: 'disabled', paused: 'drill', paused_by: 'dr-drill' });
    assert.equal(await valueAt(a, 'again'), 'promoted again');
    await a.must('POST', 'kv/drill', { value: 'only here' });
    await eventually('472', async () => (await healthOf(a, '?standbyok=true')).every((status) => status === 472));
    await a.refuses('POST', `${DR}/primary/enable`, {}, 400, /in a drill/);
    await b.refuses('POST', `${DR}/primary/secondary-token`, { id }, 400, /exists: revoke it first/);
    const { warnings } = await b.must('POST', `${DR}/primary/revoke-secondary`, { id: 'a' });
    assert.match(warnings[0], new RegExp(`nothing was revoked.*"a".*"${id}"`));
    assert.equal((await b.request('POST', `${DR}/primary/revoke-secondary`, { id })).status, 204);
    const token = await invite(b, 'a');
    await link(b, a, 'a', { token, force: true });
    await a.refuses('POST', `${DR}/secondary/update-primary`, { token }, 400, /has been used/);
    await assertEqualCopy(a);
    assert.equal((await b.request('GET', 'kv/drill')).status, 404);
  });

  it('cuts a revoked secondary off, and takes it back with a new token', async () => {
    await b.must('POST', 'sys/mounts/strict', { type: 'transit' });
    await b.must('POST', `${DR}/config`, { strict: true });
    await b.must('POST', `${DR}/primary/revoke-secondary`, { id: 'a' });
    await b.must('POST', 'kv/secret', { value: 'after the revocation' });
    await b.refuses('POST', 'strict/keys/k', {}, 503, /strict and no DR secondary is connected/);
    const cut = await a.until('it is not ready', ({ not_ready_reasons: reasons }) => /rejects/.test(reasons.join()));
    assert.deepEqual([cut.connection_state, cut.ready_to_promote], ['transient_failure', false]);
    assert.match(cut.last_error, /revoked/);
    await a.refuses('POST', `${DR}/secondary/promote`, {}, 400, /responds, but rejects this site/);
    await a.must('POST', `${DR}/secondary/update-primary`, { token: '' });
    assert.equal((await a.status()).state, 'idle');
    await a.must('POST', `${DR}/secondary/update-primary`, { token: await invite(b, 'back') });
    await caughtUp(b, a);
    await assertEqualCopy(a);
    await eventually('a key', () => b.must('POST', 'strict/keys/k').then(() => true));
  });

  it('ends on the primary, whose next set does not take the old secondary', async () => {
    await b.must('POST', `${DR}/primary/disable`);
    assert.deepEqual(await b.status(), { mode: 'disabled' });
    await a.until('the link fails', (status) => /not part of this replication set/.test(status.last_error));
    const token = await invite(b, 'other');
    await a.refuses('POST', `${DR}/secondary/update-primary`, { token }, 400, /another replication set/);
  });
});
