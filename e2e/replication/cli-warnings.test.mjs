/** The CLI says that withdrawn access still works in a region that is cut off. */
import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { it } from 'node:test';
import { linkRegion, prepare, read, startRegion } from './regions.mjs';
import { DR, caughtUp } from '../harness/sites.mjs';

it('every command that withdraws access prints the warning once, and exits with 2', async (t) => {
  const a = await startRegion({});
  const b = await startRegion({ auditFolder: a.cluster.folder });
  t.after(() => b.stop().then(() => a.stop()));
  await prepare(a);
  await a.must('PUT', 'sys/audit/file', { type: 'file', options: { file_path: join(a.cluster.folder, 'audit.log') } });
  await a.must('POST', 'sys/namespaces/team', {});
  await linkRegion(a, b, { id: 'b', max_staleness: '1h' });
  const newToken = async () => (await a.must('POST', 'auth/token/create', { policies: ['reader'] })).auth.client_token;
  const [token, leaked, late] = [await newToken(), await newToken(), await newToken()];
  const policy = join(a.cluster.folder, 'policy.hcl');
  writeFileSync(policy, 'path "kv/*" { capabilities = ["deny"] }');
  await caughtUp(a, b);
  for (const site of [a, b]) site.balancer.cut();
  const cli = (site, command) => site.cluster.cli(site.nodes[0], command.split(' '));
  const warning = /may\s+honor\s+withdrawn\s+access/g;

  for (const command of [
    `token revoke ${token}`,
    'lease revoke -prefix auth/approle',
    `policy write none ${policy}`,
    'policy delete none',
    'auth disable approle',
    'secrets disable transit',
    'namespace lock -format=json team',
  ]) {
    const { code, stdout, stderr } = await cli(a, command);
    assert.deepEqual([code, stderr.match(warning)?.length], [2, 1], `${command}: ${stderr}`);
    assert.match(stdout, /^((?!Success!).*\n|\{[^]*\}\n)?$/);
  }
  assert.equal((await cli(a, `token revoke -sync=false ${token}`)).code, 0);
  assert.equal((await read(b, { token })).status, 200);
  const response = await cli(a, `incident respond -yes ${leaked}`);
  assert.match(response.stdout, /^Revoked access may still work on other sites:\n.*"b"/, response.stderr);

  await b.must('POST', `${DR}/secondary/promote`, { force: true });
  assert.match((await cli(b, `token revoke ${late}`)).stderr, /former primary[^]*until\s+it\s+is\s+fenced/);
  assert.equal((await a.request('GET', 'auth/token/lookup-self', undefined, { token: late })).status, 200);
  const { data } = await b.must('POST', 'sys/incidents/respond', { token: late });
  assert.match(data.warnings.join(), /former primary .* is not fenced/);
  assert.deepEqual([data.complete, data.contained], [false, false]);
  const [id] = (await b.status()).unfenced_primaries;
  const revoked = await b.request('POST', `${DR}/primary/revoke-secondary`, { id });
  assert.equal(revoked.status, 204);
  assert.match(
    revoked.headers.get('x-coffer-warning'),
    /^the former primary .* without a time limit: stop and empty it$/,
  );
});
