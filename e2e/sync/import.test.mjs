/** `operator import plan` and `apply` against the mocks: by default through a standby, with a namespace's token. */
import assert from 'node:assert/strict';
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, beforeEach, describe, it } from 'node:test';
import { Cluster, cleanEnvironment } from '../harness/cluster.mjs';
import { eventually } from '../harness/program.mjs';
import { startCoffer } from '../harness/running-command.mjs';
import { skipWithout } from '../vault/programs.mjs';
import { startStore } from './mocks/index.mjs';

const VALUE = 'never-printed';
const POLICY = `
  path "+/data/*" { capabilities = ["create", "read", "update"] }
  path "+/metadata/*" { capabilities = ["update"] }
  path "+/data/denied" { capabilities = ["read"] }
  path "+/metadata/untagged" { capabilities = ["deny"] }
  path "aws/creds/reader" { capabilities = ["read"] }
  path "sys/leases/revoke/aws/creds/reader/*" { capabilities = ["update"] }`;

describe('import from cloud stores', { skip: skipWithout() }, () => {
  const stores = {};
  let cluster, env, sources, mount;
  let tests = 0;

  const api = (method, path, body) => cluster.must(method, `team/${path}`, body);
  const read = async (name) => (await api('GET', `${mount}/data/${encodeURIComponent(name)}`)).data;
  const keys = async () =>
    (await cluster.request(await cluster.active(), 'GET', `team/${mount}/metadata?list=true`)).body.data?.keys ?? [];
  const statuses = ({ secrets }) => Object.fromEntries(secrets.map(({ name, status }) => [name, status]));
  const mapping = (source, body = '') =>
    `mapping { name = "${source}", source = "${source}", destination = "kv"\n${body} }\n`;
  const configure = (blocks, destination = `mount = "${mount}"`) =>
    file('import.hcl', `${sources}\ndestination_vault { name = "kv", ${destination} }\n${blocks}`);
  const start = (args, options) => startCoffer(args, { env, cwd: cluster.folder, ...options });

  function file(name, text) {
    writeFileSync(join(cluster.folder, name), text);
    return join(cluster.folder, name);
  }

  async function run(code, ...args) {
    const result = await start(['operator', 'import', ...args]).ended;
    const output = result.stdout + result.stderr;
    assert.equal(result.code, code, output);
    assert.ok(!output.includes(VALUE), output);
    return result;
  }

  const apply = async (code, ...flags) =>
    JSON.parse((await run(code, '-auto-approve', '-format=json', ...flags, 'apply')).stdout);

  before(async () => {
    for (const type of ['aws-sm', 'azure-kv', 'gcp-sm'])
      stores[type.split('-')[0]] = await startStore(type, { pageSize: 4 });
    const { aws, azure, gcp } = stores;
    cluster = await Cluster.start({ nodes: 2 });
    await cluster.must('POST', 'sys/namespaces/team');
    await api('PUT', 'sys/policies/acl/import', { policy: POLICY });
    const profile = `[old]\naws_access_key_id=${aws.fields.access_key_id}\naws_secret_access_key=x\nregion=eu-west-1`;
    env = {
      ...cleanEnvironment(),
      ...aws.env,
      ...azure.env,
      ...gcp.env,
      HOME: cluster.folder,
      AWS_SHARED_CREDENTIALS_FILE: file('aws', profile),
      AWS_ACCESS_KEY_ID: 'of-another-account',
      AWS_SECRET_ACCESS_KEY: 'x',
      VAULT_ADDR: (await cluster.standbys())[0].url,
      VAULT_NAMESPACE: 'team',
      VAULT_TOKEN: (await api('POST', 'auth/token/create', { policies: ['import'] })).auth.client_token,
    };
    sources = `
      source_aws { name = "aws", credentials_profile = "old" }
      source_gcp { name = "gcp", credentials_file = "${file('gcp', gcp.fields.credentials)}" }
      source_azure {
        name = "azure", key_vault_uri = "${azure.url}", cloud_name = "AzureCloud"
        tenant_id = "${azure.fields.tenant_id}", client_id = "${azure.fields.client_id}"
        credentials_file = "${file('azure', `${azure.fields.client_secret}\n`)}"
      }`;
  });

  beforeEach(async () => {
    for (const store of Object.values(stores)) {
      store.secrets.clear();
      store.intercept();
    }
    mount = `kv${++tests}`;
    await api('POST', `sys/mounts/${mount}`, { type: 'kv-v2' });
    configure(mapping('aws'));
  });

  after(() => Promise.all([cluster?.stop(), ...Object.values(stores).map((store) => store.close())]));

  it('still takes a snapshot named "plan" for the source of a migration', async () => {
    const cwd = join(cluster.folder, 'migration');
    mkdirSync(cwd);
    for (const name of ['plan', 'nalp']) file(`migration/${name}`, 'not a snapshot');
    for (const flags of [[], ['-dry-run']]) {
      const errorOf = async (name) => (await start(['operator', 'import', ...flags, name], { cwd }).ended).stderr;
      assert.equal(await errorOf('plan'), (await errorOf('nalp')).replaceAll('nalp', 'plan'));
    }
  });

  it('asks once for the MFA code of an AWS profile, whether the source or AWS_PROFILE names it', async () => {
    stores.aws.plant('app', VALUE);
    const profile = `[profile mfa]\nsource_profile=old\nregion=eu-west-1\nmfa_serial=phone\nrole_arn=${stores.aws.federatedFields.role_arn}`;
    for (const [option, variables] of [
      ['credentials_profile = "mfa"', {}],
      ['', { AWS_PROFILE: 'mfa' }],
    ]) {
      configure(`source_aws { name = "mfa"\n${option} }\n${mapping('mfa')}`);
      stores.aws.requests.length = 0;
      const command = start(['operator', 'import', 'plan'], {
        env: { ...env, ...variables, AWS_CONFIG_FILE: file('config', profile) },
      });
      await command.printed(/MFA code for phone/);
      command.child.stdin.end('123456\n');
      assert.match((await command.ended).stdout, /Plan: 1 create/);
      const logins = stores.aws.requests.filter(({ kind }) => kind === 'auth');
      assert.deepEqual(
        logins.map(({ text }) => new URLSearchParams(text).get('TokenCode')),
        ['123456'],
      );
    }
  });

  it('imports all pages of three rate-limited stores, and changes nothing the second time', async () => {
    for (const [name, store] of Object.entries(stores)) {
      for (let index = 0; index < 10; index++) store.plant(`app-${index}`, `${VALUE} ${name} ${index}`, { team: name });
      store.plant('synced', VALUE, { team: name, 'coffer-sync': 'x' });
      store.plant('filtered', VALUE);
    }
    const rules = (name) =>
      `filter = "Secret.Tags contains team"\ntransform "regexp" { from = "app-(.*)", to = "${name}/$1" }`;
    const config = configure(
      Object.keys(stores)
        .map((name) => mapping(name, rules(name)))
        .join(''),
    );
    assert.match((await run(0, '-config', config, 'plan')).stdout, /Plan: 30 create, 3 skipped/);
    assert.match((await run(1, 'apply')).stderr, /Nothing was changed/);
    assert.deepEqual(await keys(), []);

    for (const store of Object.values(stores)) {
      const limited = new Set([undefined, 'app-3']);
      store.intercept(({ kind, name }) => kind === 'read' && limited.delete(name) && 429);
    }
    const { stdout, stderr } = await run(0, 'apply', '-auto-approve');
    assert.match(stdout, /Result: 30 created, 3 skipped/);
    assert.match(stderr, /Reading gcp: 10 of 10[^]*Writing: 30 of 30/);
    const history = async () => (await api('GET', `${mount}/metadata/aws/0`)).data;
    const first = await history();
    assert.deepEqual((await apply(0, '-overwrite')).counts, { unchanged: 30, skipped: 3 });
    assert.deepEqual(await history(), first);
    for (const [team, { requests }] of Object.entries(stores)) {
      const { data, metadata } = await read(`${team}/9`);
      assert.deepEqual(
        [data, metadata.version, metadata.custom_metadata],
        [{ value: `${VALUE} ${team} 9` }, 1, { team }],
      );
      assert.ok(!requests.some(({ name }) => name === 'filtered' || name === 'synced'));
    }
  });

  it('keeps numbers and bytes, and warns of a tag that does not fit', async () => {
    stores.aws.plant('json', '{"id":12345678901234567890,"rate":1.50,"__proto__":{"a":null}}', { empty: '' });
    stores.aws.plant('bytes', Uint8Array.of(0, 255));
    assert.match((await run(0, 'apply', '-yes')).stdout, /WARNING! .*json: tag "empty" is left out/);
    assert.equal((await start(['kv', 'get', '-field=id', `${mount}/json`]).ended).stdout, '12345678901234567890');
    assert.deepEqual((await read('bytes')).data, { value_base64: 'AP8=' });
    assert.deepEqual((await apply(0)).counts, { unchanged: 2 });
  });

  it('reports conflicts, and overwrites only on request', async () => {
    for (const name of ['differs', 'deleted', 'twice']) stores.aws.plant(name, VALUE);
    stores.gcp.plant('twice', 'other');
    for (const name of ['differs', 'deleted']) await api('POST', `${mount}/data/${name}`, { data: { own: 'x' } });
    await api('DELETE', `${mount}/data/deleted`);
    configure(mapping('aws') + mapping('gcp'));
    assert.deepEqual((await apply(2)).counts, { conflict: 4 });
    assert.deepEqual((await read('differs')).data, { own: 'x' });
    assert.deepEqual((await apply(2, '-overwrite')).counts, { updated: 2, conflict: 2 });
    assert.deepEqual((await read('differs')).data, { value: VALUE });
    assert.deepEqual(await keys(), ['deleted', 'differs']);
  });

  it('shows in the plan what max_versions will remove', async () => {
    stores.aws.plant('short', VALUE);
    await api('POST', `${mount}/config`, { max_versions: 1 });
    await api('POST', `${mount}/data/short`, { data: { own: 'x' } });
    configure(mapping('aws'));
    assert.match((await run(0, '-overwrite', 'plan')).stdout, /short: max_versions may permanently remove/);
    const reads = ['config', 'metadata/short'].map((path) => `path "${mount}/${path}" { capabilities = ["read"] }`);
    await api('PUT', 'sys/policies/acl/import', { policy: [POLICY, ...reads].join('\n') });
    const loss = /max_versions=1 permanently removes version 1, so/;
    assert.match((await run(0, '-overwrite', 'plan')).stdout, loss);
    assert.match((await apply(0, '-overwrite')).secrets[0].warnings[0], loss);
    assert.deepEqual(Object.keys((await api('GET', `${mount}/metadata/short`)).data.versions), ['2']);
  });

  it('keeps a secret that is written after the plan', async () => {
    stores.aws.plant('raced', VALUE);
    stores.gcp.intercept(() => api('POST', `${mount}/data/raced`, { data: { own: 'x' } }));
    configure(mapping('aws') + mapping('gcp'));
    assert.match((await apply(2)).secrets[0].reason, /check-and-set/);
    assert.deepEqual((await read('raced')).data, { own: 'x' });
  });

  it('keeps odd names inside the mount, and escapes them in the output', async () => {
    for (const name of ['../data/out', 'a\u001b[2J\u009b\nb', 'a?b#c', '%2e%2e', '/rooted'])
      stores.aws.plant(name, VALUE);
    const { stdout, stderr } = await run(2, 'apply', '-auto-approve');
    assert.doesNotMatch(stdout + stderr, /(?!\n)\p{Cc}|\nb/u);
    assert.match(stdout, /Result: 3 created, 2 failed/);
    assert.deepEqual(await keys(), ['%2e%2e', 'a?b#c', 'rooted']);
  });

  it('continues after failed secrets, and adds missing tags later', async () => {
    for (const name of ['denied', 'disabled', 'unreadable', 'untagged', 'valid'])
      stores.azure.plant(name, VALUE, { a: 'b' });
    stores.azure.disable('disabled');
    stores.azure.intercept(({ name }) => name === 'unreadable' && 403);
    configure(mapping('azure'));
    assert.deepEqual((await apply(2)).counts, { failed: 4, created: 1 });
    await api('POST', `${mount}/metadata/untagged`, { custom_metadata: { own: 'x' } });
    configure(mapping('azure'), `mount = "${mount}", token = "${cluster.token}"`);
    assert.equal(statuses(await apply(2)).untagged, 'updated');
    const { metadata } = await read('untagged');
    assert.deepEqual([metadata.version, metadata.custom_metadata], [1, { a: 'b', own: 'x' }]);
  });

  it('continues after failed sources, each with its own credentials and addresses', async () => {
    stores.aws.plant('app', VALUE);
    const others = `
      source_aws { name = "typo", credentials_profile = "odl" }
      source_aws { name = "ambient", region = "us-east-1" }
      source_azure { name = "limited", key_vault_uri = "${stores.azure.url}", allowed_ipv4_cidrs = ["127.0.0.2/32"] }\n`;
    configure(others + ['typo', 'aws', 'ambient', 'limited'].map((name) => mapping(name)).join(''));
    const { errors, counts } = await apply(2);
    assert.match(errors.join('\n'), /"typo": .*odl.*\n.*"ambient": .*expired.*\n.*"limited": .*allowed_ipv4/);
    assert.deepEqual(counts, { created: 1 });
  });

  it('leases AWS credentials from a secrets engine, and revokes them', async () => {
    const { url, fields, federatedFields } = stores.aws;
    await api('POST', 'sys/mounts/aws', { type: 'aws' });
    await api('POST', 'aws/config/root', {
      access_key: fields.access_key_id,
      secret_key: 'x',
      region: fields.region,
      sts_endpoint: url,
      iam_endpoint: url,
    });
    await api('POST', 'aws/roles/reader', { credential_type: 'assumed_role', role_arns: [federatedFields.role_arn] });
    const leases = async () =>
      (await cluster.request(await cluster.active(), 'GET', 'team/sys/leases/lookup/aws/creds/reader?list=true')).body
        .data?.keys?.length ?? 0;
    let during;
    stores.aws.intercept(async () => void (during = await leases()));
    stores.aws.plant('app', VALUE);
    const role = 'vault_mount_path = "aws", vault_role_name = "reader"';
    configure(`source_aws { name = "leased", region = "us-east-1", ${role} }\n${mapping('leased')}`);
    assert.deepEqual((await apply(0)).counts, { created: 1 });
    assert.deepEqual([during, await leases()], [1, 0]);
  });

  it('resumes after it is killed, under a rate limit of the server', async () => {
    for (let index = 0; index < 20; index++) stores.aws.plant(`app-${index}`, VALUE, { a: 'b' });
    await cluster.must('POST', 'sys/quotas/rate-limit/import', { path: `team/${mount}/data/*`, rate: 10 });
    const { child, ended } = start(['operator', 'import', 'apply', '-auto-approve']);
    await eventually('the first write', async () => (await keys()).length > 0);
    child.kill('SIGKILL');
    await ended;
    assert.ok((await apply(0)).counts.created < 20);
    for (const name of stores.aws.names()) {
      const { data } = await api('GET', `${mount}/metadata/${name}`);
      assert.deepEqual([data.current_version, data.custom_metadata], [1, { a: 'b' }]);
    }
  });

  it('creates namespaces and mounts only with -auto-create', async () => {
    stores.aws.plant('app', VALUE);
    const server = `address = "${env.VAULT_ADDR}/", credentials_file = "${file('token', cluster.token)}"`;
    configure(mapping('aws'), `${server}, namespace = "team/a/b", mount = "new"`);
    assert.match((await run(1, '-auto-approve', 'apply')).stderr, /-auto-create/);
    const { missing } = JSON.parse((await run(0, '-auto-create', '-format=json', 'plan')).stdout);
    assert.deepEqual(missing, ['namespace team/a/', 'namespace team/a/b/', 'mount team/a/b/new/']);
    await apply(0, '-auto-create');
    assert.deepEqual((await api('GET', 'a/b/new/data/app')).data.data, { value: VALUE });
  });

  it('rejects unusable destinations and flags', async () => {
    assert.match((await run(1, '-dry-run', '-yes', 'apply')).stderr, /-dry-run is not for/);
    assert.match((await run(1, '-auto-create', 'vault.snap')).stderr, /-auto-create is only for/);
    assert.match((await run(1, '-config=none.hcl', 'plan')).stderr, /none.hcl: cannot be read/);
    configure(mapping('aws'), 'mount = "cubbyhole"');
    assert.match((await run(2, 'plan')).stderr, /not a KV version 2 mount/);
    configure(mapping('aws'), `mount = "${mount}", token = "expired"`);
    assert.match((await run(2, 'plan')).stderr, /permission denied/);
  });
});
