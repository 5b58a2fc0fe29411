/** The guards of an upgrade, without older programs: this build runs in the test's process, and is told of one. */
import assert from 'node:assert/strict';
import { readFileSync, writeFileSync } from 'node:fs';
import { open } from 'node:fs/promises';
import { join } from 'node:path';
import { it } from 'node:test';
import { parse } from 'yaml';
import { FormatKeeper } from '../../libs/node/dist/format-keeper.js';
import { PeerFormats } from '../../libs/node/dist/peer-formats.js';
import { NodeReplication } from '../../libs/node/dist/replication/node-replication.js';
import { DATA_FORMAT } from '../../libs/node/dist/version.js';
import { eventually, root } from '../harness/program.mjs';
import { DR, Site } from '../harness/sites.mjs';
import { restore, save } from '../harness/snapshots.mjs';

const RECORD = 'sys/raw/core/cluster/data-format';
const OLDER_MEMBER = /may not support .* upgrade or remove node-old/;

/** Requests by the format that added them. */
const REQUESTS = {
  4: [
    [`${DR}/primary/enable`],
    ['sys/mounts/nomad', { type: 'nomad' }],
    ['sys/mounts/held', { type: 'kv', import_hold: 'source' }],
    ['sys/mounts/pki/tune', { trim_request_trailing_slashes: true }],
    ['sys/policies/acl/p', { policy: 'path "a" { capabilities = ["read"] mfa_methods = ["phone"] }' }],
    ['sys/policy/p', { rules: 'path "a" { capabilities = ["recover"] }' }],
    ['sys/policy/p', { policy: btoa('path "a" { capabilities = ["recover"] }') }],
    ['pki/import/cert/01', undefined, 'DELETE'],
    ['sys/incidents/respond'],
    ['identity/entity', { external_id: 'x' }],
    ['identity/mfa/method/duo'],
    ['auth/cert/certs/web', { allowed_organizations: 'bank' }],
    ['auth/cert/certs/web', { alias_metadata: { a: 'b' } }],
    ['auth/cert/config', { enable_metadata_on_failures: true }],
    ['ldap/config', { rotation_period: '1h' }],
    ['pki/roles/r', { serial_number_source: 'json' }],
    ['pki/config/crl', { max_crl_entries: 7 }],
    ['transit/encrypt/k', { padding_scheme: 'pkcs1v15' }],
  ],
  5: [
    ['sys/config/credential-moves', { allow_sudo: true }],
    ['sys/config/group-policy-application'],
    ['sys/replication/performance/primary/enable'],
    ['sys/policies/rollback/acl/p'],
    [`${DR}/secondary/lost-writes/all`, undefined, 'DELETE'],
    ['sys/policies/history/acl/p', undefined, 'DELETE'],
    ['identity/group/import/g', undefined, 'DELETE'],
    ['sys/audit/listed', { type: 'file', options: ['file_path=discard', 'fallback=true'] }],
    ['sys/auth/ec2', { type: 'aws-ec2' }],
    ['sys/audit/file', { type: 'file', options: { file_path: '/dev/stderr' } }],
    ['sys/audit/file', { type: 'file', options: { file_path: 'discard', filter: 'path == "a"' } }],
    ['sys/audit/file', { type: 'file', options: { file_path: 'discard', fallback: 'true' } }],
    ['sys/mfa/method/totp/phone', { issuer: 'bank' }],
    ['sys/control-group/reject'],
    ['sys/quotas/tenant/team'],
    ['sys/managed-keys/pkcs11/k'],
    ['sys/rotate/batch-token-key'],
    ['team/sys/config/control-group', { max_ttl: '1h' }],
    ['team/identity/group', { member_group_ids: ['of-the-root'] }],
    ['auth/token/revoke-batch'],
    ['auth/token/revoke', { token: 'x', batch: true }],
    ['ldap/config', { self_managed: true }],
    ['ldap/static-role/r', { password: 'p' }],
    ['pki/issue/r', { format: 'pkcs12_bundle' }],
    ['pki/root/generate/kms'],
    ['transit/keys/k', { type: 'managed_key' }],
  ],
  6: [
    ['sys/auth/scep', { type: 'scep' }],
    ['pki/config/scep', { enabled: true }],
    ['pki/scep'],
    ['sys/control-group/reject', { reason: 'no' }],
    ['sys/control-group/review/values', { accessor: 'a' }],
    [`${DR}/config`, { require_confirmation: 'always' }],
    ['identity/entity/import/id', undefined, 'DELETE'],
  ],
  7: [
    ['sys/rotate/derivation-key'],
    ['auth/cert/config', { deny_overdue_crl: true }],
    ['auth/kubernetes/config', { deny_unchecked_renewals: true }],
    ['auth/ldap/config', { deny_unreadable_groups: true }],
  ],
};

async function start(t, settings = '') {
  const site = await Site.start({ runtime: () => ({}), settings: `raw_storage_endpoint = true\n${settings}` });
  t.after(() => site.stop());
  return site;
}

/** @returns {Promise<Map<string, number>>} the formats of the other members, which the test may change */
async function addOlderMember(t, site, format) {
  const members = new Map([['node-old', format]]);
  t.mock.method(PeerFormats.prototype, 'members', () => members);
  await site.must('PUT', RECORD, { value: JSON.stringify({ format }) });
  // A snapshot makes the node read the record again.
  await save(site.cluster, site.nodes[0]);
  return members;
}

for (const [format, requests] of Object.entries(REQUESTS))
  it(`rejects the features of format ${format} beside an older member`, async (t) => {
    const site = await start(t);
    for (const type of ['ldap', 'pki', 'transit']) await site.must('POST', `sys/mounts/${type}`, { type });
    for (const type of ['cert', 'kubernetes', 'ldap']) await site.must('POST', `sys/auth/${type}`, { type });
    await site.must('POST', 'sys/namespaces/team');
    await addOlderMember(t, site, format - 1);
    const accepted = [];
    for (const [path, body, method = 'POST'] of requests) {
      const response = await site.request(method, path, body);
      if (!OLDER_MEMBER.test(response.body?.errors)) accepted.push([path, response.body]);
    }
    assert.deepEqual(accepted, []);
    await site.must('POST', 'sys/config/control-group', { max_ttl: '1h' });
    await site.must('DELETE', 'team/sys/config/control-group');
    await site.must('POST', 'auth/cert/config', { enable_metadata_on_failures: false });
  });

it('raises the format with the first new feature, once members and secondaries support it', async (t) => {
  const site = await start(t);
  (await addOlderMember(t, site, 4)).set('node-old', 5);
  const { mock } = t.mock.method(NodeReplication.prototype, 'olderSites', () => ['site b']);
  await site.refuses('POST', ...REQUESTS[5][0], 400, /upgrade or remove site b/);
  mock.restore();
  await site.must('POST', ...REQUESTS[5][0]);
  assert.deepEqual(JSON.parse((await site.must('GET', RECORD)).data.value), { format: 5 });
});

it('restores no snapshot that a member could not read', async (t) => {
  const site = await start(t);
  const archive = await save(site.cluster, site.nodes[0]);
  await addOlderMember(t, site, DATA_FORMAT - 1);
  for (const force of [false, true])
    assert.match((await restore(site.cluster, site.nodes[0], archive, { force })).text, OLDER_MEMBER);
});

it('lets no older node join', async (t) => {
  const site = await start(t);
  const { cluster } = site;
  const { admit } = FormatKeeper.prototype;
  t.mock.method(FormatKeeper.prototype, 'admit', function (format) {
    return admit.call(this, format - 1);
  });
  const node = await cluster.place('node-old');
  cluster.configure(node);
  await cluster.launch(node);
  await eventually(
    'it finds the cluster',
    async () => (await cluster.request(node, 'GET', 'sys/seal-status')).body.initialized,
  );
  await site.refuses('PUT', 'sys/unseal', { key: cluster.keys[0] }, 400, /upgrade it/, { node });
});

it('does not start on the data of a newer format', async (t) => {
  const { cluster, nodes } = await start(t);
  await cluster.kill(nodes[0]);
  writeFileSync(join(nodes[0].folder, 'version.json'), JSON.stringify({ version: '99.0.0', format: DATA_FORMAT + 1 }));
  await assert.rejects(cluster.launch(nodes[0]), /cannot downgrade/);
});

it('starts on data whose mark is too low only once it has synced the right one', async (t) => {
  const { cluster, nodes } = await start(t);
  const file = join(nodes[0].folder, 'version.json');
  await cluster.kill(nodes[0]);
  writeFileSync(file, JSON.stringify({ version: '0.3.0', format: 3 }));
  const handle = await open(file);
  await handle.close();
  const { mock } = t.mock.method(Object.getPrototypeOf(handle), 'sync', () => Promise.reject(new Error('EIO')));
  await assert.rejects(cluster.launch(nodes[0]), /version\.json cannot be written/);
  mock.restore();
  await cluster.launch(nodes[0]);
  assert.equal(JSON.parse(readFileSync(file, 'utf8')).format, DATA_FORMAT);
});

it('marks a held directory with neither a start nor a rejected restore, but with the finalization', async (t) => {
  const site = await start(t, 'hold_data_format = true\n');
  const { cluster } = site;
  const [node] = site.nodes;
  const file = join(node.folder, 'version.json');
  const mark = () => JSON.parse(readFileSync(file, 'utf8')).format;
  assert.equal(mark(), DATA_FORMAT);
  const archive = await save(cluster, node);
  const format = DATA_FORMAT - 1;
  await site.must('PUT', RECORD, { value: JSON.stringify({ format }) });
  writeFileSync(file, JSON.stringify({ version: '0.4.0', format }));
  await cluster.upgrade(node);
  await cluster.ready();
  assert.match((await restore(cluster, node, archive, { force: true })).text, /hold_data_format is set on node-1/);
  await site.must('PUT', 'sys/policy/p', { policy: 'path "sys/*" { capabilities = ["update"] }' });
  const token = (await site.must('POST', 'auth/token/create', { policies: ['p'] })).auth.client_token;
  await site.refuses('PUT', 'sys/upgrade/finalize', undefined, 403, /permission denied/, { token });
  assert.equal(mark(), format);
  await site.must('PUT', 'sys/upgrade/finalize');
  assert.equal(mark(), DATA_FORMAT);
});

it("accepts what releases before 0.4.0 did, once the size limits' settings are raised", async (t) => {
  const site = await start(t, 'max_mount_metadata_size = 20000\nmax_metadata_size = 150000\n');
  const mount = (length) => ['POST', `sys/mounts/kv-${length}`, { type: 'kv', description: 'x'.repeat(length) }];
  const token = (length) => ['POST', 'auth/token/create', { meta: { a: 'x'.repeat(length) } }];
  await site.must(...mount(17_000));
  await site.must(...token(140_000));
  await site.refuses(...mount(21_000), 400, /20000 \(max_mount_metadata_size\)/);
  await site.refuses(...token(151_000), 400, /150000 \(max_metadata_size\)/);
});

it("keeps the chart's default image, which nodes have loaded by that name", () => {
  const { global } = parse(readFileSync(join(root, 'helm/values.yaml'), 'utf8'));
  assert.equal(global.image.repository, 'localhost/coffer');
});
