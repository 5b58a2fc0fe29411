/** Only the primary syncs, and no copy of its state sends an old value over a newer one. */
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { eventually, pause } from '../harness/program.mjs';
import { DR, Site, caughtUp, link, switchOver } from '../harness/sites.mjs';
import { restore, save } from '../harness/snapshots.mjs';
import { linkRegion } from '../replication/regions.mjs';
import { startStore } from './mocks/index.mjs';

const DESTINATION = 'sys/sync/destinations/gh/ci';

const get = async (site, path) => (await site.must('GET', path)).data;
const put = (site, name, value, mount = 'kv') => site.must('POST', `${mount}/data/${name}`, { data: { value } });
const associate = (site, name, mount = 'kv') =>
  site.must('POST', `${DESTINATION}/associations/set`, { mount, secret_name: name });
const configOf = (site) => eventually('the site serves', () => get(site, 'sys/sync/config'));
const valueAt = (store, name) => store.value(`${name.toUpperCase()}_VALUE`);

const untilStatus = (site, name, status) =>
  eventually(`${name} is ${status}`, async () => {
    const rows = Object.values((await get(site, `${DESTINATION}/associations`)).associated_secrets);
    const row = rows.find((each) => each.secret_name === name);
    assert.ok([status].flat().includes(row.sync_status), JSON.stringify(row));
    return row;
  });

async function assertSynced(site, store, name, value) {
  await untilStatus(site, name, 'SYNCED');
  assert.equal(valueAt(store, name), value);
}

async function startSite(t) {
  const site = await Site.start({ balanced: true });
  t.after(() => site.stop());
  return site;
}

/** A site that has synced the secrets `app` and `db`. */
async function startPrimary(t) {
  const [primary, store] = [await startSite(t), await startStore('gh')];
  t.after(() => store.close());
  await primary.must('POST', 'sys/mounts/kv', { type: 'kv-v2' });
  await primary.must('POST', DESTINATION, { ...store.fields, secret_name_template: '{{.SecretPath}}_{{.SecretKey}}' });
  for (const name of ['app', 'db']) {
    await put(primary, name, 'old');
    await associate(primary, name);
    await assertSynced(primary, store, name, 'old');
  }
  return { primary, store };
}

async function addSecondary(t, primary) {
  const secondary = await startSite(t);
  await link(primary, secondary, 'recovery');
  return secondary;
}

/** The write that the other state lacks. GitHub's versions are times in whole seconds. */
async function syncNewer(site, store) {
  await pause(1000);
  await put(site, 'db', 'newer');
  await assertSynced(site, store, 'db', 'newer');
}

/** No request arrives during `work`, or in the time that a reconciler would need to start afterwards. */
async function assertSilent(store, work) {
  const count = store.requests.length;
  await work();
  await pause(500);
  assert.deepEqual(store.requests.slice(count), []);
}

/** Leaves a change of `app` pending. */
async function assertPaused(site, reason) {
  assert.match((await configOf(site)).paused_reason, reason);
  await put(site, 'app', 'while paused');
  await untilStatus(site, 'app', 'PENDING');
}

async function assertResumes(site, store) {
  assert.equal((await configOf(site)).needs_resume, true);
  await site.must('POST', 'sys/sync/resume');
  await assertSynced(site, store, 'app', 'while paused');
  const row = await untilStatus(site, 'db', ['CLIENT_SIDE_ERROR', 'SYNCED']);
  assert.equal(valueAt(store, 'db'), 'newer');
  assert.match(row.last_error, /may be newer/);
  await put(site, 'db', 'newest');
  await assertSynced(site, store, 'db', 'newest');
}

/** Restores a snapshot of `source` into another cluster, and unseals that. */
async function restoreInto({ cluster, nodes: [node] }, source, archive, hold) {
  const request = { method: 'POST', headers: { 'X-Vault-Token': cluster.token }, body: archive };
  const response = await fetch(`${node.url}/v1/sys/storage/raft/snapshot-force?hold=${hold}`, request);
  assert.ok(response.ok, await response.text());
  Object.assign(cluster, { keys: source.cluster.keys, token: source.cluster.token });
  await eventually('it seals', async () => (await cluster.request(node, 'GET', 'sys/seal-status')).body.sealed);
  await cluster.unseal(node);
}

it('sends nothing from a DR or a performance secondary that has a pending change', async (t) => {
  const { primary, store } = await startPrimary(t);
  const [recovery, region] = [await addSecondary(t, primary), await startSite(t)];
  await linkRegion(primary, region, { id: 'region' });
  // While the primary's first request waits, any other comes from a secondary.
  const gate = Promise.withResolvers();
  const count = store.requests.length;
  store.intercept(() => gate.promise);
  await put(region, 'app', 'new');
  await eventually('the primary sends', async () => store.requests.length > count);
  for (const site of [recovery, region]) await caughtUp(primary, site);
  await pause(500);
  assert.equal(store.requests.length, count + 1);
  gate.resolve();
  await assertSynced(primary, store, 'app', 'new');
  await untilStatus(region, 'app', 'SYNCED');
  assert.equal(store.requests.slice(count).filter(({ kind }) => kind === 'write').length, 1);
});

it('continues after a planned handover, also with a change that was not sent yet', async (t) => {
  const { primary, store } = await startPrimary(t);
  const secondary = await addSecondary(t, primary);
  store.intercept(() => 503);
  await put(primary, 'app', 'before');
  await switchOver(primary, secondary);
  store.intercept();
  assert.equal((await configOf(secondary)).paused_reason, '');
  await put(secondary, 'db', 'after');
  await assertSynced(secondary, store, 'app', 'before');
  await assertSynced(secondary, store, 'db', 'after');
});

it('pauses after a forced promotion, and the failback reports a lost association', async (t) => {
  const { primary, store } = await startPrimary(t);
  const secondary = await addSecondary(t, primary);
  for (const { balancer } of [primary, secondary]) balancer.cut();
  await primary.until('it is alone', ({ secondaries }) => secondaries[0].connection_status === 'disconnected');
  await syncNewer(primary, store);
  await put(primary, 'lost', 'lost');
  await associate(primary, 'lost');
  await assertSynced(primary, store, 'lost', 'lost');
  await primary.kill();
  await assertSilent(store, async () => {
    await secondary.must('POST', `${DR}/secondary/promote`, { force: true });
    await assertPaused(secondary, /without a handover/);
    for (const { balancer } of [primary, secondary]) balancer.heal();
    await primary.restart();
    await primary.until('it is fenced', ({ fenced }) => fenced);
    await primary.must('POST', `${DR}/secondary/update-primary`);
    await caughtUp(secondary, primary);
  });
  const { objects } = await get(primary, `${DR}/secondary/lost-writes`);
  const lost = objects.filter(({ type }) => type === 'sync-association');
  assert.match(lost.map(({ change, name }) => `${change} ${name}`).join(), /^created gh\/ci\/\w+\/lost$/);
  await assertResumes(secondary, store);
  assert.equal(valueAt(store, 'lost'), 'lost');
});

it('reports a move that a restore undoes as a move, not as a removal to repeat', async (t) => {
  const { primary } = await startPrimary(t);
  const archive = await save(primary.cluster, primary.nodes[0]);
  await primary.must('POST', 'sys/secrets/move', { from: 'kv/app', to: 'kv/renamed' });
  const request = { method: 'POST', headers: { 'X-Vault-Token': primary.cluster.token }, body: archive };
  const { headers } = await fetch(`${primary.nodes[0].url}/v1/sys/storage/raft/snapshot`, request);
  const warning = headers.get('x-coffer-warning');
  assert.match(warning, /Rolled back.*changed sync-association.*moved to \S+renamed/);
  assert.doesNotMatch(warning, /deleted sync-association/);
});

it('pauses after a restore in place, also through a restart', async (t) => {
  const { primary, store } = await startPrimary(t);
  const archive = await save(primary.cluster, primary.nodes[0]);
  await syncNewer(primary, store);
  await assertSilent(store, async () => {
    assert.equal((await restore(primary.cluster, primary.nodes[0], archive)).status, 204);
    await assertPaused(primary, /restored/);
    await primary.kill();
    await primary.restart();
    await assertPaused(primary, /restored/);
  });
  await assertResumes(primary, store);
});

for (const hold of [false, true])
  it(`pauses after a restore into another cluster${hold ? ' on hold' : ''}, also after its takeover`, async (t) => {
    const [{ primary, store }, copy] = [await startPrimary(t), await startSite(t)];
    const archive = await save(primary.cluster, primary.nodes[0]);
    await syncNewer(primary, store);
    await assertSilent(store, async () => {
      await restoreInto(copy, primary, archive, hold);
      await assertPaused(copy, hold ? /restore quarantine/ : /restored/);
      await copy.refuses('POST', 'sys/sync/resume', {}, 400, /release-hold/);
      await copy.must('DELETE', 'sys/storage/raft/restore-hold');
      await assertPaused(copy, /restored/);
    });
    await assertResumes(copy, store);
  });

it('sends nothing from a drill, or when the drill becomes production', async (t) => {
  const { primary, store } = await startPrimary(t);
  const drill = await addSecondary(t, primary);
  await assertSilent(store, async () => {
    await drill.must('POST', `${DR}/secondary/disable`);
    await assertPaused(drill, /drill/);
    await drill.refuses(
      'POST',
      `${DESTINATION}/associations/preview`,
      { mount: 'kv', secret_name: 'db' },
      400,
      /drill/,
    );
  });
  await syncNewer(primary, store);
  await primary.kill();
  await assertSilent(store, async () => {
    await drill.must('POST', `${DR}/resume`);
    await assertPaused(drill, /without a handover/);
  });
  await assertResumes(drill, store);
});

it('keeps a copy that production wrote after a drill changed the same secret', async (t) => {
  const { primary, store } = await startPrimary(t);
  const drill = await addSecondary(t, primary);
  await drill.must('POST', `${DR}/secondary/disable`);
  await assertPaused(drill, /drill/);
  await put(drill, 'db', 'a test value');
  await syncNewer(primary, store);
  await primary.kill();
  await assert.rejects(drill.must('POST', 'sys/sync/resume'), /first end the disaster recovery drill/);
  await drill.must('POST', `${DR}/resume`);
  await assertResumes(drill, store);
});

it('sends nothing from a mount that an import holds, until the cut-over', async (t) => {
  const { primary, store } = await startPrimary(t);
  await primary.must('POST', 'sys/mounts/held', { type: 'kv-v2', import_hold: 'source' });
  await put(primary, 'imported', 'value', 'held');
  await assertSilent(store, async () => {
    assert.match((await associate(primary, 'imported', 'held')).warnings.join(), /import/);
    await untilStatus(primary, 'imported', 'PENDING');
  });
  await primary.must('POST', 'sys/import-cut-over', { source: 'source', force: true });
  await assertSynced(primary, store, 'imported', 'value');
});
