/** A webhook's owner, when the write arrives at another site. */
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { Site } from '../harness/sites.mjs';
import { PERFORMANCE, linkRegion } from './regions.mjs';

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
