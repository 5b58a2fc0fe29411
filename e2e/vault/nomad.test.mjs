/** The nomad engine of Vault and of Coffer on one real Nomad, and the import from one into the other. */
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import { promisify } from 'node:util';
import { certify } from '../../libs/testing/dist/certificates/index.js';
import { nomadPrograms, runNomad } from '../../libs/testing/dist/databases/index.js';
import { call, must } from '../harness/cluster.mjs';
import { coffer } from '../harness/program.mjs';
import { startServer } from './import-auth/servers.mjs';
import { environment, skipWithout, vault } from './programs.mjs';

const skip = skipWithout(vault) || (!nomadPrograms() && 'needs Nomad');

describe('the nomad engine on a real Nomad', { skip }, () => {
  const folder = mkdtempSync(join(tmpdir(), 'coffer-nomad-'));
  let nomad, reference, subject, management;

  const ask = ({ url, token }, method, path, body) => call(url, method, path, { token, body });
  const asNomad = (token, method, path) => call(nomad.url, method, path, { headers: { 'X-Nomad-Token': token } });
  const selfOf = ({ data }) => asNomad(data.secret_id, 'GET', 'acl/token/self');
  const revoke = (server, { lease_id }) => ask(server, 'PUT', 'sys/leases/revoke', { lease_id, sync: true });

  before(async () => {
    const tls = await certify('CN=server', { authority: true });
    for (const [name, pem] of Object.entries({ ca: tls.certPem, cert: tls.certPem, key: tls.keyPem }))
      writeFileSync(join(folder, `${name}.pem`), pem);
    nomad = await runNomad();
    reference = await startServer(vault, 'vault', folder);
    subject = await startServer(coffer, 'coffer', folder);
    await must(subject, 'POST', 'sys/mounts/first', { type: 'nomad' });
    await must(subject, 'POST', 'first/config/access', { address: nomad.url });
    await must(subject, 'POST', 'first/role/all', { type: 'management' });
    management = (await must(subject, 'GET', 'first/creds/all')).data.secret_id;
    for (const server of [reference, subject]) await must(server, 'POST', 'sys/mounts/nomad', { type: 'nomad' });
  });
  after(async () => {
    await Promise.all([reference?.stop(), subject?.stop(), nomad?.program.remove()]);
    rmSync(folder, { recursive: true, force: true });
  });

  it('keeps configurations and roles as Vault does', async () => {
    for (const [method, path, body] of [
      ['POST', 'config/access', { address: nomad.url, token: 'wrong', max_token_name_length: 3 }],
      ['DELETE', 'config/access'],
      ['POST', 'config/access', { address: nomad.url, token: management }],
      ['POST', 'config/access', { max_token_name_length: 0 }],
      ['POST', 'config/lease', { ttl: '3h', max_ttl: '4h' }],
      ['POST', 'config/lease', { ttl: '3h' }],
      ['DELETE', 'config/lease'],
      ['POST', 'config/lease', { ttl: '1h', max_ttl: '2h' }],
      ['POST', 'role/app', { policies: 'B,a' }],
      ['POST', 'role/app', { global: true }],
      ['POST', 'role/app', { type: 'management' }],
      ['POST', 'role/all', { type: 'management' }],
      ['POST', 'role/all', { global: true }],
      ['POST', 'role/wrong', { type: 'other' }],
      ['POST', 'role/wrong', {}],
      ['DELETE', 'role/wrong'],
      ['GET', 'creds/wrong'],
      ['LIST', 'role'],
    ]) {
      const seenBy = async (server) =>
        [await ask(server, method, `nomad/${path}`, body), await ask(server, 'GET', `nomad/${path}`)].map(
          ({ status, body: response }) => [status, response?.data ?? response?.errors],
        );
      assert.deepEqual(await seenBy(subject), await seenBy(reference), `${method} ${path} ${JSON.stringify(body)}`);
    }
  });

  it('creates, renews and revokes the same tokens as Vault', async () => {
    for (const [role, length] of Object.entries({ app: 12, all: 0 })) {
      const seenBy = async (server) => {
        await must(server, 'POST', 'nomad/config/access', { max_token_name_length: length });
        const lease = await must(server, 'GET', `nomad/creds/${role}`);
        const { AccessorID, Name, Type, Policies, Global } = (await selfOf(lease)).body;
        assert.equal(AccessorID, lease.data.accessor_id);
        const durations = [lease.lease_duration];
        for (const increment of [60, undefined])
          durations.push(
            (await must(server, 'PUT', 'sys/leases/renew', { lease_id: lease.lease_id, increment })).lease_duration,
          );
        assert.equal((await revoke(server, lease)).status, 204);
        assert.equal((await selfOf(lease)).status, 403);
        return { durations, name: Name.replaceAll(/\d/g, '0'), Type, Policies: Policies ?? [], Global };
      };
      assert.deepEqual(await seenBy(subject), await seenBy(reference));
    }
  });

  it('revokes the lease of a token that is gone, but not while Nomad denies access', async () => {
    const lease = await must(subject, 'GET', 'nomad/creds/app');
    await must(subject, 'POST', 'nomad/config/access', { token: lease.data.secret_id });
    assert.match((await revoke(subject, lease)).body.errors[0], /Permission denied/);
    assert.match((await ask(subject, 'GET', 'nomad/creds/app')).body.errors[0], /403 \(Permission denied\)/);
    const again = await ask(subject, 'POST', 'nomad/config/access', { token: '' });
    assert.match(again.body.errors[0], /failed to bootstrap ACLs.*already done/);
    await must(subject, 'POST', 'nomad/config/access', { token: management });
    assert.equal((await asNomad(management, 'DELETE', `acl/token/${lease.data.accessor_id}`)).status, 200);
    assert.equal((await revoke(subject, lease)).status, 204);
  });

  it("imports Vault's configuration, roles and live leases", async () => {
    const run = (program, { url, token }, ...args) => {
      const env = environment({ HOME: folder, VAULT_ADDR: url, VAULT_TOKEN: token });
      return promisify(execFile)(program, args, { env, cwd: folder });
    };
    await must(subject, 'DELETE', 'sys/mounts/nomad');
    const lease = await must(reference, 'GET', 'nomad/creds/app');
    await run(vault, reference, 'operator', 'raft', 'snapshot', 'save', 'vault.snap');
    writeFileSync(join(folder, 'keys'), reference.key);
    await run(coffer, subject, 'operator', 'import', '-yes', '-cut-over', '-keys-file=keys', 'vault.snap');
    for (const path of ['config/access', 'config/lease', 'role/app', 'role/all']) {
      const readBy = async (server) => (await must(server, 'GET', `nomad/${path}`)).data;
      assert.deepEqual(await readBy(subject), await readBy(reference));
    }
    const renewed = await must(subject, 'PUT', 'sys/leases/renew', { lease_id: lease.lease_id, increment: 600 });
    assert.equal(renewed.lease_duration, 600);
    assert.equal((await selfOf(lease)).status, 200);
    assert.equal((await revoke(subject, lease)).status, 204);
    assert.equal((await selfOf(lease)).status, 403);
    assert.equal((await selfOf(await must(subject, 'GET', 'nomad/creds/app'))).status, 200);
  });
});
