/** A webhook's owner, when the write arrives at an older node or at another site. */
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { Cluster } from '../harness/cluster.mjs';
import { eventually } from '../harness/program.mjs';
import { Site } from '../harness/sites.mjs';
import { PERFORMANCE, linkRegion } from '../replication/regions.mjs';
import { RELEASE_TIMING, releaseOf, serverCommandOf } from './releases.mjs';

const HOOK = 'sys/events/webhooks/deploy';
const ownerIn = async (cluster) => (await cluster.must('GET', HOOK)).data.owner;

async function logIn(cluster) {
  await cluster.must('POST', 'sys/policy/hooks', {
    policy: 'path "*" { capabilities = ["create", "update", "sudo"] }',
  });
  await cluster.must('POST', 'sys/auth/userpass', { type: 'userpass' });
  await cluster.must('POST', 'auth/userpass/users/ann', { password: 'p', token_policies: 'hooks' });
  return (await cluster.must('POST', 'auth/userpass/login/ann', { password: 'p' })).auth.client_token;
}

it('is unknown after 0.5.0 changed the URL, and can be taken over after the upgrade', async (t) => {
  const command = await serverCommandOf(releaseOf('b65a16bd'));
  const cluster = await Cluster.start({ nodes: 3, command, ...RELEASE_TIMING });
  t.after(() => cluster.stop());
  const token = await logIn(cluster);
  const [upgraded, ...old] = cluster.nodes;
  const write = (node, body) => cluster.request(node, 'POST', HOOK, { token, body });
  const leadFrom = (nodes) =>
    eventually('the leader changes', async () => {
      if (nodes.includes(await cluster.active())) return true;
      await cluster.must('PUT', 'sys/step-down');
      return false;
    });

  await cluster.upgrade(upgraded);
  await cluster.ready();
  await leadFrom([upgraded]);
  await write(old[0], { url: 'https://example.com/a' });
  assert.equal((await ownerIn(cluster)).client_name, 'ann (userpass)');
  assert.match((await write(upgraded, { take_over: true })).body.errors[0], /may not support .*take_over/);

  await leadFrom(old);
  assert.equal((await cluster.must('GET', HOOK)).data.url, 'https://example.com/a');
  await cluster.must('POST', HOOK, { url: 'https://example.com/b' });
  for (const node of old) await cluster.upgrade(node).then(() => cluster.ready());
  assert.equal(await ownerIn(cluster), null);
  assert.equal((await write(upgraded, { take_over: true })).status, 204);
  assert.equal((await ownerIn(cluster)).client_name, 'ann (userpass)');
});

it('is the client that wrote through a performance secondary', async (t) => {
  const primary = await Site.start();
  t.after(() => primary.stop());
  const secondary = await Site.start();
  t.after(() => secondary.stop());
  await primary.must('POST', `${PERFORMANCE}/primary/enable`);
  await linkRegion(primary, secondary, { id: 'b' });
  await secondary.must('POST', HOOK, { url: 'https://example.com/a' }, { token: await logIn(secondary) });
  for (const site of [primary, secondary]) assert.equal((await ownerIn(site)).client_name, 'ann (userpass)');
});
