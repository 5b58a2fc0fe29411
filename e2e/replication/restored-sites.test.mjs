/** Restores of the snapshots of other sites, also of those that have left the replication set. */
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { eventually } from '../harness/program.mjs';
import { DR, Site, caughtUp, link } from '../harness/sites.mjs';
import { restore, save } from '../harness/snapshots.mjs';

async function linked(t) {
  const sites = [await Site.start(), await Site.start()];
  t.after(() => Promise.all(sites.map((site) => site.stop())));
  await sites[0].must('POST', 'sys/mounts/transit', { type: 'transit' });
  for (const key of ['first', 'second']) await sites[0].must('POST', `transit/keys/${key}`);
  await link(...sites, 'b');
  return sites;
}

const saveOn = (site) => save(site.cluster, site.nodes[0]);

async function restoreOn(site, archive, force = false) {
  const options = { force, query: '?repeat_revocations=true' };
  const { status, text } = await restore(site.cluster, site.nodes[0], archive, options);
  assert.equal(status, 200, text);
  return JSON.parse(text).data;
}

/** Rotates a key. @returns a function that fails unless a site has the new version */
async function rotate(site, key) {
  await site.must('POST', `transit/keys/${key}/rotate`);
  const { ciphertext } = (await site.must('POST', `transit/encrypt/${key}`, { plaintext: '' })).data;
  return (other) => other.must('POST', `transit/decrypt/${key}`, { ciphertext });
}

/** Loses the primary, promotes the secondary, and revokes the lost site. */
async function replace(primary, secondary, { isDown = false } = {}) {
  const { site_id: id } = await primary.status();
  await primary.kill();
  if (isDown) await secondary.restart();
  await eventually('the promotion', () => secondary.must('POST', `${DR}/secondary/promote`, { force: true }));
  await secondary.must('POST', `${DR}/primary/revoke-secondary`, { id });
}

it('takes the snapshot of a revoked primary for its own, also without replication', async (t) => {
  const [a, b] = await linked(t);
  const token = (await a.must('POST', 'auth/token/create-orphan', {})).auth.client_token;
  const archive = await saveOn(a);
  const checkVersion = await rotate(a, 'first');
  await a.must('POST', 'auth/token/revoke', { token });
  await caughtUp(a, b);
  await replace(a, b);
  for (let round = 0; round < 2; round++) {
    assert.equal((await restoreOn(b, archive)).complete, true);
    await checkVersion(b);
    assert.equal((await b.request('GET', 'auth/token/lookup-self', undefined, { token })).status, 403);
    assert.equal((await b.must('GET', 'sys/storage/raft/restore-hold')).data.takeover_pending, false);
    await b.must('POST', `${DR}/primary/disable`);
  }
});

it('takes from a snapshot what a disaster has lost, and keeps what was written since', async (t) => {
  const [a, b] = await linked(t);
  await a.must('POST', `${DR}/config`, { wait: 'none' });
  await a.must('POST', 'sys/mounts/totp', { type: 'totp' });
  const writeKey = (account) => a.must('POST', 'totp/keys/app', { generate: true, issuer: 'a', account_name: account });
  await writeKey('former');
  await caughtUp(a, b);
  await b.kill();
  await writeKey('current');
  const archive = await saveOn(a);
  await replace(a, b, { isDown: true });
  const checkVersion = await rotate(b, 'second');
  await restoreOn(b, archive, true);
  await checkVersion(b);
  assert.equal((await b.must('GET', 'totp/keys/app')).data.account_name, 'current');
});

it('rejects a snapshot that lacks a key version, if it cannot tell which state is the later one', async (t) => {
  const [a, b] = await linked(t);
  const archive = await saveOn(a);
  await rotate(a, 'first');
  await caughtUp(a, b);
  await b.must('POST', `${DR}/secondary/disable`);
  await b.must('POST', `${DR}/resume`);
  const restoreWith = (query) => restore(b.cluster, b.nodes[0], archive, { force: true, query });
  const { status, text } = await restoreWith('');
  assert.equal(status, 400);
  assert.match(text, /key first in transit\//);
  assert.equal((await restoreWith('?repeat_revocations=false')).status, 204);
});
