/** Snapshots that each release wrote (releases/write.mjs) restore, and what they hold reads and works as it did. */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import { Cluster, call } from '../harness/cluster.mjs';
import { restore } from '../harness/snapshots.mjs';
import { eventually } from '../harness/program.mjs';
import { verifyStorage } from '../harness/verify.mjs';
import { STORED_CORRECTIONS } from '../releases/corrections.mjs';
import { releases } from '../releases/releases.mjs';
import { recordsOf } from './releases/records.mjs';

const folder = join(import.meta.dirname, 'releases/testdata');

/** The members of `now` that `then` has, at any depth: responses may gain fields. */
function sameMembers(now, then) {
  if ([now, then].some((value) => typeof value !== 'object' || value === null || Array.isArray(value))) return now;
  return Object.fromEntries(Object.keys(then).map((name) => [name, sameMembers(now[name], then[name])]));
}

for (const { version, id, format } of releases) {
  describe(`a snapshot of ${version} (${id})`, () => {
    const { keys, token, ciphertext, reads, records } = JSON.parse(readFileSync(join(folder, `${id}.json`), 'utf8'));
    let cluster;
    after(() => cluster?.stop());

    before(async () => {
      cluster = await Cluster.start({ nodes: 1 });
      const [node] = cluster.nodes;
      const archive = readFileSync(join(folder, `${id}.snap`));
      assert.deepEqual(await restore(cluster, node, archive, { force: true }), { status: 204, text: '' });
      await eventually('the node is sealed', async () => (await call(node.url, 'GET', 'sys/seal-status')).body.sealed);
      Object.assign(cluster, { keys, token });
      await cluster.unseal(node);
      await cluster.ready();
    });

    it('returns every field as the release did, but for the listed corrections', async () => {
      for (const [path, recorded] of Object.entries(reads)) {
        const expected = { ...recorded, ...STORED_CORRECTIONS[path] };
        const { data } = await cluster.must('GET', path);
        assert.deepEqual({ [path]: sameMembers(data, expected) }, { [path]: expected });
      }
    });

    it('lets its users log in and read', async () => {
      const logins = { 'userpass/login/ann': { password: 'secret' }, 'approle/login': { role_id: 'role-id' } };
      for (const [path, body] of Object.entries(logins)) {
        const { auth } = await cluster.must('POST', `auth/${path}`, body);
        const read = await call(cluster.nodes[0].url, 'GET', 'kv-v2/data/a', { token: auth.client_token });
        assert.deepEqual(read.body.data.data, { value: 'one' });
      }
    });

    for (const [name, { check }] of Object.entries(recordsOf({ format })))
      it(`keeps its ${name}`, () => check(cluster, records[name]));

    it('ends with intact and equal storage', () => verifyStorage(cluster));

    if (ciphertext === undefined) return;

    it('decrypts and issues with its keys', async () => {
      assert.equal(atob((await cluster.must('POST', 'transit/decrypt/k', { ciphertext })).data.plaintext), 'one');
      const { data } = await cluster.must('POST', 'pki/issue/r', { common_name: 'a.test' });
      assert.match(data.certificate, /^-----BEGIN CERTIFICATE/);
    });
  });
}
