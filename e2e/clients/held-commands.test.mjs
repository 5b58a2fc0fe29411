/** No command claims a result while its request waits for approval, and each exits with 2. */
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, it } from 'node:test';
import { Cluster, cleanEnvironment } from '../harness/cluster.mjs';
import { coffer } from '../harness/program.mjs';

/** Command lines for a token whose writes need approval. */
const WRITES = [
  'audit disable file',
  'audit enable file file_path=discard',
  'audit search',
  'auth disable userpass',
  'auth enable approle',
  'auth move auth/userpass auth/people',
  'auth tune -description=d userpass',
  'delete kv/data/a',
  'incident dismiss kv/a',
  'incident report -accessor a',
  'incident respond -yes -accessor a',
  'kv copy kv/a kv/b',
  'kv delete kv/a',
  'kv destroy -versions=1 kv/a',
  'kv enable-versioning kv',
  'kv import kv/a values.json',
  'kv metadata delete kv/a',
  'kv metadata patch -max-versions=2 kv/a',
  'kv metadata put -max-versions=2 kv/a',
  'kv move kv/a kv/b',
  'kv move -dry-run kv/a kv/b',
  'kv patch kv/a k=2',
  'kv patch kv/no-patch k=2',
  'kv promote -all kv/a kv/b',
  'kv set-expiry kv/a 2200-01-01',
  'kv put kv/a k=2',
  'kv rollback -version=1 kv/a',
  'kv undelete -versions=1 kv/a',
  'lease lookup a/b',
  'lease renew a/b',
  'lease revoke a/b',
  'lease revoke -sync -prefix a',
  'lease revoke -force -prefix a',
  'namespace create other',
  'namespace delete team',
  'namespace lock team',
  'namespace patch -custom-metadata=a=b team',
  'namespace unlock team',
  'operator batch-token-key -rotate',
  'operator clock confirm',
  'operator generate-root -cancel',
  'operator rekey -cancel',
  'operator rotate-keys -cancel',
  'operator import cut-over -yes',
  'operator raft autopilot set-config -min-quorum=3',
  'operator raft demote a',
  'operator raft promote a',
  'operator raft remove-peer a',
  'operator rotate',
  'operator seal',
  'operator step-down',
  'operator upgrade finalize',
  'patch kv/metadata/a max_versions=2',
  'pki issue pki/issuer/default pki common_name=a',
  'pki reissue pki/issuer/default pki/issuer/default pki',
  'plugin deregister p',
  'plugin register -sha256=00 secret p',
  'plugin reload -plugin=kv',
  'plugin runtime deregister -type=container r',
  'plugin runtime register -type=container r',
  'policy delete p',
  'policy explain kv/data/a',
  'policy rollback -revision=1 p',
  'policy test p kv/data/a',
  'policy write p policy.hcl',
  'secrets disable kv',
  'secrets enable totp',
  'secrets move kv moved',
  'secrets tune -description=d kv',
  'sync preview gh/a kv/a',
  'token capabilities kv/data/a',
  'token create',
  'token list',
  'token renew',
  'token revoke -self',
  'transit import transit/keys/k AAAAAAAAAAAAAAAAAAAAAA==',
  'transit import-version transit/keys/k AAAAAAAAAAAAAAAAAAAAAA==',
  'write kv/config max_versions=2',
];

/** The same for a token whose reads need approval too. */
const READS = [
  'audit list',
  'auth list',
  'incident exposed',
  'kv diff kv/a kv/no-patch',
  'kv expiring',
  'kv export -target=json kv/a',
  'kv get kv/a',
  'kv list kv',
  'kv metadata get kv/a',
  'kv scan kv',
  'list kv/metadata',
  'namespace delete -preview team',
  'namespace list',
  'namespace lookup team',
  'namespace scan',
  'namespace usage team',
  'operator clock status',
  'operator import status',
  'operator key-status',
  'operator members',
  'operator raft autopilot get-config',
  'operator raft autopilot state',
  'operator raft list-peers',
  'operator raft snapshot release-hold',
  'operator raft status',
  'operator raft verify',
  'operator upgrade status',
  'operator usage',
  'pki expiring',
  'pki list-intermediates pki/issuer/default',
  'pki verify-sign pki/issuer/default pki/issuer/default',
  'plugin deregister secret p',
  'plugin info secret kv',
  'plugin list',
  'plugin runtime info -type=container r',
  'plugin runtime list',
  'policy list',
  'policy read p',
  'read kv/config',
  'scan kv/metadata',
  'secrets list',
  'sync status gh/a',
  'token list',
  'token lookup',
  'version-history',
];

const cluster = await Cluster.start({ nodes: 1 });
after(() => cluster.stop());
const post = (path, body) => cluster.must('POST', path, body);

const POLICY = 'path "a" { capabilities = ["read"] }';
writeFileSync(join(cluster.folder, 'policy.hcl'), POLICY);
writeFileSync(join(cluster.folder, 'values.json'), '{"k":"2"}');
await post('sys/policies/acl/p', { policy: POLICY });
await post('sys/namespaces/team');
await post('sys/auth/userpass', { type: 'userpass' });
await post('sys/mounts/kv', { type: 'kv-v2' });
await post('sys/mounts/imported', { type: 'kv', import_hold: 'source' });
for (const type of ['pki', 'transit']) await post(`sys/mounts/${type}`, { type });
await post('pki/root/generate/internal', { common_name: 'ca', key_type: 'ec' });
for (const name of ['a', 'no-patch']) await post(`kv/data/${name}`, { data: { k: '1' } });

const CHANGING = ['create', 'update', 'patch', 'delete'];
const ALL = [...CHANGING, 'read', 'list', 'scan'];

/** @param {string} name @param {string[]} controlled @returns {Promise<string>} a token */
async function logIn(name, controlled) {
  const rule = (path, granted) => `path "${path}" {
    capabilities = ${JSON.stringify(granted)}
    control_group = { factor "f" {
      controlled_capabilities = ${JSON.stringify(controlled.filter((one) => granted.includes(one)))}
      identity { group_names = ["approvers"], approvals = 1 }
    } }
  }\n`;
  const policy = rule('*', [...ALL, 'sudo']) + rule('kv/data/no-patch', ['read', 'update']);
  await post(`sys/policies/acl/${name}`, { policy });
  await post(`auth/userpass/users/${name}`, { password: 'p', token_policies: name, token_no_default_policy: true });
  return (await post(`auth/userpass/login/${name}`, { password: 'p' })).auth.client_token;
}

const tokens = { writes: await logIn('writes', CHANGING), reads: await logIn('reads', ALL) };

/** @param {string} line @param {string} token */
const run = (line, token) =>
  spawnSync(coffer, line.split(' '), {
    cwd: cluster.folder,
    env: { ...cleanEnvironment(), VAULT_ADDR: cluster.nodes[0].url, VAULT_TOKEN: token },
    encoding: 'utf8',
  });

const ADVICE = /The request has not run[^]*?\n\n/g;
const SERVER_WARNINGS = /WARNING! The following.*\n\n[^]*?\n\n/g;
const WRAPPING_TOKEN = /^Key +Value\n-.*\n(wrapping_.*\n)+/;
/** What `transit import` prints before its request. */
const STEPS = /^Retrieving[^]*Submitting wrapped key.\n/;

for (const [kind, lines] of Object.entries({ writes: WRITES, reads: READS }))
  for (const line of lines)
    it(`${line}, with held ${kind}`, () => {
      const { status, stdout, stderr } = run(line, tokens[kind]);
      assert.notEqual(stderr.search(ADVICE), -1, `it was not held: ${stderr}`);
      assert.equal(status, 2, 'exit code');
      const claims =
        stdout.replace(WRAPPING_TOKEN, '').replace(STEPS, '') +
        stderr.slice(stderr.search(ADVICE)).replace(ADVICE, '').replace(SERVER_WARNINGS, '');
      assert.match(claims, /^$|needs? approval/);
      assert.doesNotMatch(claims, /success/i);
    });

it('the wrapping token is still printed, in each format', () => {
  const put = (flag) => run(`kv put ${flag} kv/a k=2`, tokens.writes).stdout;
  assert.match(put('-format=table'), WRAPPING_TOKEN);
  assert.match(put('-field=wrapping_token'), /^\S+$/);
  assert.equal(JSON.parse(put('-format=json')).wrap_info.creation_path, 'kv/data/a');
});

it('a caller that asks for a wrapping token gets it, and the exit code 0', () => {
  for (const line of ['kv put -wrap-ttl=5m kv/a k=2', 'policy delete -wrap-ttl=5m p']) {
    const { status, stdout } = run(line, tokens.writes);
    assert.equal(status, 0, line);
    assert.match(stdout, WRAPPING_TOKEN);
  }
});

it('no result is made up in JSON', () => {
  const { stdout, stderr } = run('kv move -format=json kv/a kv/b', tokens.writes);
  assert.deepEqual([stdout, stderr.match(ADVICE).length], ['', 1]);
});

it('a move does not poll a status that needs approval', () => {
  const { status, stderr } = run('secrets move kv moved', tokens.reads);
  assert.deepEqual([status, stderr.match(ADVICE).length], [2, 1]);
});

it('the check of a name with a space asks nobody for approval', () => {
  assert.equal(run('kv put kv/a\u00a0 k=2', tokens.reads).stderr.match(ADVICE).length, 1);
});
