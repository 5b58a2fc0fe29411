/** What a copy of the data issues is not valid in production: a drill, a revoked secondary, a restored snapshot. */
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { eventually } from '../harness/program.mjs';
import { DR, Site, caughtUp, invite, link, switchOver } from '../harness/sites.mjs';
import { restore, save } from '../harness/snapshots.mjs';

/** A secondary serves it, too. */
const PROBE = 'sys/storage/raft/configuration';

async function linkedSites(sites) {
  await Promise.all([0, 1].map(async () => sites.push(await Site.start())));
  await sites[0].must('PUT', 'sys/policies/acl/probe', { policy: `path "${PROBE}" { capabilities = ["read"] }` });
  await link(...sites, 'b', { token: await eventually('an activation token', () => invite(sites[0], 'b')) });
  return sites;
}

async function issue(site) {
  const create = () => site.must('POST', 'auth/token/create-orphan', { type: 'batch', policies: ['probe'] });
  return (await eventually('a batch token', create)).auth.client_token;
}

const statuses = (site, ...tokens) =>
  Promise.all(tokens.map(async (token) => (await site.request('GET', PROBE, undefined, { token })).status));

async function cli({ cluster, nodes }, ...args) {
  const { code, stdout, stderr } = await cluster.cli(nodes[0], args);
  assert.equal(code, 0, stderr);
  return stdout + stderr;
}

describe('the batch tokens of a copy', () => {
  const sites = [];
  const ofDrill = [];
  let a, b, ofProduction;
  before(async () => {
    [a, b] = await linkedSites(sites);
    ofProduction = await issue(a);
  });
  after(() => Promise.all(sites.map((site) => site.stop())));

  async function restoreFrom(source, site, query = '') {
    const archive = await save(source.cluster, source.nodes[0]);
    const { status, text } = await restore(site.cluster, site.nodes[0], archive, { force: true, query });
    assert.ok(status < 300, text);
  }

  it('work only in their drill, also after a restart and a restore', async () => {
    await b.must('POST', `${DR}/secondary/disable`);
    ofDrill.push(await issue(b));
    await b.kill();
    await b.restart();
    ofDrill.push(await issue(b));
    assert.deepEqual(await statuses(b, ofProduction, await issue(a), ...ofDrill), [200, 200, 200, 200]);
    await restoreFrom(a, b);
    ofDrill.push(await issue(b));
    assert.deepEqual(await statuses(a, ...ofDrill), [403, 403, 403]);
  });

  it('are not the only credentials that a drill restricts', async () => {
    for (const type of ['pki', 'ssh', 'spiffe', 'transit']) await b.must('POST', `sys/mounts/${type}`, { type });
    const root = await b.must('POST', 'pki/root/generate/internal', { common_name: 'CA', key_type: 'ec' });
    assert.match(root.warnings.join(), /drill.*verifiers reject it/);
    for (const path of [
      'ssh/sign/r',
      'ssh/issue/r',
      'spiffe/role/r/mintjwt',
      'pki/root/sign-self-issued',
      'identity/oidc/provider/default/token',
    ])
      await b.refuses('POST', path, {}, 400, /drill/);
    await b.refuses('GET', 'identity/oidc/token/r', undefined, 400, /drill/);
    await b.must('POST', 'transit/keys/k', { exportable: true });
    assert.match((await b.must('GET', 'transit/export/hmac-key/k')).warnings.join(), /valid in production/);
  });

  it('end with the drill, and stay invalid in production after it', async () => {
    await b.must('POST', `${DR}/resume`);
    assert.deepEqual(await statuses(b, ofProduction, ...ofDrill), [200, 403, 403, 403]);
    assert.deepEqual(await statuses(a, await issue(b)), [403]);
  });

  it('are invalid in the cluster whose snapshot it has restored', async () => {
    // Only an exact rollback gives up the keys that the drill has made.
    await restoreFrom(a, b, '?repeat_revocations=false');
    const token = await issue(b);
    assert.deepEqual(await statuses(b, ofProduction, token), [200, 200]);
    assert.deepEqual(await statuses(a, token), [403]);
  });

  it('are valid on both sites after a switchover, until they are revoked', async () => {
    await a.must('POST', `${DR}/primary/revoke-secondary`, { id: 'b' });
    await link(a, b, 'b', { force: true });
    await switchOver(a, b);
    const token = await issue(b);
    await caughtUp(b, a);
    for (const site of sites)
      assert.deepEqual(await statuses(site, ofProduction, token, ...ofDrill), [200, 200, 403, 403, 403]);
    await cli(b, 'token', 'revoke', token);
    await caughtUp(b, a);
    for (const site of sites) assert.deepEqual(await statuses(site, ofProduction, token), [200, 403]);
  });

  it('are invalid if it is a revoked secondary, even the first primary', async () => {
    await b.must('POST', `${DR}/primary/revoke-secondary`, { id: (await a.status()).secondary_id });
    await a.must('POST', `${DR}/secondary/promote`, { force: true });
    assert.deepEqual(await statuses(b, ofProduction, await issue(a)), [200, 403]);
  });
});
