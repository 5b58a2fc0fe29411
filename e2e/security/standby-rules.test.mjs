/** What the listener and the quotas of a node refuse, they refuse on a standby, too, however the request is written. */
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { Cluster, call } from '../harness/cluster.mjs';
import { freePort } from '../harness/program.mjs';

describe('a standby', () => {
  let cluster;
  let standby;
  /** By the ids of nodes: another listener of each, which opens more. */
  const opened = {};
  before(async () => {
    for (const id of ['node-1', 'node-2']) opened[id] = `127.0.0.1:${await freePort()}`;
    cluster = await Cluster.start({
      nodes: 2,
      settings: ({ id }) => `listener "tcp" {
  address = "${opened[id]}"
  tls_disable = true
  disable_unauthed_rekey_endpoints = false
}
`,
    });
    [standby] = await cluster.standbys();
  });
  after(() => cluster?.stop());

  const ask = async (method, path, body) => {
    const answer = await cluster.request(standby, method, path, { body });
    assert.ok(answer.status < 300, `${path}: ${JSON.stringify(answer)}`);
    return answer.body;
  };

  it('keeps closed what its own listener closes, though that of the active node opens it (GHSA-h8fh)', async () => {
    const statusAt = async (url) => (await call(url, 'GET', 'sys/rekey/init')).status;
    assert.deepEqual([await statusAt(standby.url), await statusAt(`http://${opened[standby.id]}`)], [403, 200]);
  });

  it('counts logins by a form for the quota of their role (GHSA-5v22)', async () => {
    await ask('POST', 'sys/auth/approle', { type: 'approle' });
    await ask('POST', 'auth/approle/role/app', { token_policies: 'default' });
    await ask('POST', 'sys/quotas/rate-limit/app', { path: 'auth/approle', role: 'app', rate: 2, interval: '1h' });
    const { role_id } = (await ask('GET', 'auth/approle/role/app/role-id')).data;
    const { secret_id } = (await ask('POST', 'auth/approle/role/app/secret-id')).data;
    const statuses = [];
    for (let login = 0; login < 3; login++) {
      // Without a type `fetch` says that it is a form.
      const body = new URLSearchParams({ role_id, secret_id });
      const { status } = await fetch(`${standby.url}/v1/auth/approle/login`, { method: 'POST', body });
      statuses.push(status);
    }
    assert.deepEqual(statuses, [200, 200, 429]);
  });
});
