/** A restore says which withdrawn access it brings back. */
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { eventually } from '../harness/program.mjs';
import { Site } from '../harness/sites.mjs';
import { save } from '../harness/snapshots.mjs';

describe('the warning of a restore', () => {
  let site, other;

  const post = (path, body = {}) => site.must('POST', path, body);
  const newToken = async (body) => (await post('auth/token/create', { policies: ['default'], ...body })).auth;
  const saveOf = ({ cluster, nodes }) => save(cluster, nodes[0]);

  async function restore(body, query = '') {
    const url = `${site.nodes[0].url}/v1/sys/storage/raft/snapshot-force${query}`;
    const response = await fetch(url, { method: 'POST', headers: { 'X-Vault-Token': site.cluster.token }, body });
    assert.equal(response.status, 204);
    return response.headers.get('x-coffer-warning');
  }

  before(async () => {
    [site, other] = [await Site.start(), await Site.start()];
  });
  after(() => Promise.all([site?.stop(), other?.stop()]));

  it('is absent if only data and expired tokens differ', async () => {
    await post('sys/mounts/kv', { type: 'kv' });
    const { accessor } = await newToken({ ttl: 1 });
    const archive = await saveOf(site);
    await post('kv/a', { value: 1 });
    await newToken();
    const accessors = async () => (await site.must('GET', 'auth/token/accessors?list=true')).data.keys;
    await eventually('it expires', async () => !(await accessors()).includes(accessor));
    assert.equal(await restore(archive), null);
  });

  it('names each kind of revocation, as the log does', async () => {
    await post('sys/namespaces/team');
    await post('team/sys/auth/approle', { type: 'approle' });
    await post('team/auth/approle/role/app');
    const secretId = (await post('team/auth/approle/role/app/secret-id')).data;
    const entity = (await post('identity/entity', { name: 'ève 日' })).data;
    await post('sys/policies/acl/reader', { policy: 'path "a" { capabilities = ["read"] }' });
    await post('sys/mounts/pki', { type: 'pki' });
    await post('pki/root/generate/internal', { common_name: 'root', key_type: 'ec', ttl: '100h' });
    await post('pki/roles/any', { allow_any_name: true, key_type: 'ec', ttl: '10h' });
    const { serial_number: serial } = (await post('pki/issue/any', { common_name: 'one' })).data;
    const [{ accessor }, batch] = [await newToken(), await newToken({ type: 'batch' })];
    const archive = await saveOf(site);

    await post('auth/token/revoke-accessor', { accessor });
    await post('auth/token/revoke', { token: batch.client_token, batch: true });
    await post('auth/token/revoke-batch', { entity_id: entity.id });
    await post('sys/rotate/batch-token-key');
    await post('sys/rotate/batch-token-key/retire');
    await post('team/auth/approle/role/app/secret-id/destroy', secretId);
    await post(`identity/entity/id/${entity.id}`, { disabled: true });
    await site.must('DELETE', 'sys/policies/acl/reader');
    await post('pki/revoke', { serial_number: serial });
    await post('sys/config/cors', { allowed_origins: 'https://example.com' });
    const warning = String(await restore(archive, '?repeat_revocations=false'));
    for (const text of [
      `1 revoked token (auth/token/ ${accessor})`,
      '1 revoked batch-token (',
      `1 revoked batch-tokens (auth/token/ ${entity.id})`,
      '1 rotated batch-token-key',
      `1 revoked secret-id (team/auth/approle/ ${secretId.secret_id_accessor})`,
      '1 disabled entity (identity/ ?ve ?)',
      '1 deleted policy (sys/ reader)',
      `1 revoked certificate (pki/ ${serial})`,
    ])
      assert.ok(warning.includes(text), `${text} is not in: ${warning}`);
    assert.match(site.nodes[0].process.log, new RegExp(`the restore undoes.*${serial}`));
  });

  it('names the accounts and bindings that stay in a cloud without a record', async () => {
    await post('sys/mounts/gcp', { type: 'gcp' });
    const archive = await saveOf(site);
    await post('gcp/import/roleset/app', {
      project: 'shop',
      service_account_email: 'app@shop.iam.gserviceaccount.com',
      secret_type: 'service_account_key',
      bindings: 'resource "projects/shop" { roles = ["roles/editor"] }',
    });
    const warning = String(await restore(archive));
    assert.match(warning, /1 created roleset \(gcp\/ app\)/);
    assert.match(warning, /1 created binding \(gcp\/ roles\/editor on projects\/shop for app@/);
  });

  it("says unknown for another cluster's snapshot", async () => {
    assert.match(await restore(await saveOf(other)), /revocations .* unknown/);
  });
});
