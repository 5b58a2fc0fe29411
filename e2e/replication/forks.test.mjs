/** Forked DR histories on real servers. */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { it } from 'node:test';
import { DR, Site, caughtUp, link, metric, switchOver } from '../harness/sites.mjs';
import { eventually } from '../harness/program.mjs';

const page = readFileSync(new URL('../../docs/operations/replication.md', import.meta.url), 'utf8');
const PROMOTE = `${DR}/secondary/promote`;
const FOLLOW = `${DR}/secondary/update-primary`;

/** Two linked sites, and a token with the documented emergency policy. */
async function linkedSites(t) {
  const start = async () => {
    const site = await Site.start({ balanced: true });
    t.after(() => site.stop());
    return site;
  };
  const [a, b] = [await start(), await start()];
  await a.must('POST', 'sys/mounts/kv', { type: 'kv' });
  await a.must('POST', 'sys/policies/acl/dr', { policy: /dr - <<'EOF'\n(.*?)EOF/s.exec(page)[1] });
  const { auth } = await a.must('POST', 'auth/token/create-orphan', { policies: ['dr'] });
  await link(a, b, 'b');
  return { a, b, emergency: { token: auth.client_token } };
}

const cut = (...sites) => sites.forEach(({ balancer }) => balancer.cut());
const heal = (...sites) => sites.forEach(({ balancer }) => balancer.heal());
const demote = (site) => site.must('POST', `${DR}/primary/demote`, { timeout: 0 });
/** It is rejected until the secondary has noticed that the link is down. */
const promote = (site, options) => eventually('a promotion', () => site.must('POST', PROMOTE, {}, options));

async function failOverAndBack({ a, b, emergency }) {
  cut(a, b);
  for (let round = 0; round < 2; round++) {
    await demote(a);
    await promote(a);
  }
  await a.kill();
  await promote(b, emergency);
  await b.must('POST', 'kv/production', { value: 'kept' });
  heal(a, b);
  await a.restart();
  await a.until('it is fenced', ({ fenced }) => fenced);
  assert.equal((await b.status()).mode, 'primary');
  await a.must('POST', FOLLOW, {}, emergency);
  await caughtUp(b, a);
  await switchOver(b, a);
  await caughtUp(a, b);
  assert.equal((await a.must('GET', 'kv/production')).data.value, 'kept');
}

it('a fork', async (t) => {
  const sites = await linkedSites(t);
  const { a, b, emergency } = sites;
  await t.test('is won by the site that took over', () => failOverAndBack(sites));

  await t.test('is reported while it is ambiguous, until an operator settles it', async () => {
    cut(a, b);
    await b.must('POST', PROMOTE, { force: true, dr_operation_token: emergency.token }, { token: '' });
    await demote(b);
    heal(a, b);
    const status = await a.until('a conflict', ({ conflicting_primaries: ids }) => ids.includes('b'));
    assert.deepEqual([status.mode, await metric(a, 'replication_dr_conflict')], ['primary', 1]);
    await eventually('it is logged', async () => a.cluster.logs(1e6).includes('conflicting DR primaries'));
    await eventually('it finds the primary', () => b.must('POST', FOLLOW, {}, emergency).then(() => true));
    await caughtUp(a, b);
    assert.deepEqual((await a.status()).conflicting_primaries, []);
  });

  await t.test('after a handover that was undone is not lossless, and ends strict', async () => {
    await a.must('POST', `${DR}/config`, { strict: true });
    assert.equal((await a.must('POST', `${DR}/primary/demote`)).data.handed_over, true);
    await b.kill();
    assert.match((await promote(a)).warnings.join(), /strict stays true/);
    await a.must('POST', 'kv/late', { value: 'lost' });
    await a.kill();
    await b.restart();
    assert.equal((await b.status()).primary_demoted, false);
    const { data } = await promote(b, emergency);
    assert.deepEqual([data.lossless, data.data_loss, data.data_age_seconds > 0], [false, 'unknown', true]);
    await b.must('POST', 'sys/mounts/transit', { type: 'transit' });
    await b.must('POST', 'transit/keys/k');
  });
});
