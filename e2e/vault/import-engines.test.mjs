/**
 * Fills every secrets engine of a real Vault, imports it, catches up through a leader change, cuts over, and uses in
 * Coffer what clients got from Vault. The long run repeats that for each storage backend, with a standby.
 */
import assert from 'node:assert/strict';
import { execFile, execFileSync } from 'node:child_process';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import { promisify } from 'node:util';
import { ListUsersCommand } from '@aws-sdk/client-iam';
import { Client } from 'ldapts';
import { canonicalMountType } from '../../libs/base/kernel/dist/index.js';
import { VAULT_ONLY_PLUGINS } from '../../libs/base/kernel/dist/index.js';
import { ENGINE_TRANSLATORS } from '../../libs/clients/import/dist/translate/engines.js';
import { SLAPD_ADMIN, consulProgram, kubernetesPrograms } from '../../libs/testing/dist/databases/index.js';
import { call } from '../harness/cluster.mjs';
import { isLong } from '../harness/long.mjs';
import { eventually, coffer as program } from '../harness/program.mjs';
import { startRelay } from './import-catch-up/servers.mjs';
import { AcmeClient } from './import-engines/acme-client.mjs';
import { CHANGES } from './import-engines/change.mjs';
import { FILLS, HELLO } from './import-engines/fill.mjs';
import { startServer } from './import-engines/server.mjs';
import { BASE, CONSUL_TOKEN, startServices } from './import-engines/services.mjs';
import { STORAGES } from './import-engines/storages.mjs';
import { environment, skipWithout, vault as vaultProgram } from './programs.mjs';

const run = promisify(execFile);

/** Every field that Vault returns at these paths has the same value in Coffer, except those named. */
const EQUAL = {
  // Its storage key ends in a slash.
  'identity/oidc/config': [],
  'kv1?list=true': [],
  'upgraded/metadata/a': [],
  'kv2/config': [],
  'kv2/metadata?list=true': [],
  'kv2/data/recreated': [],
  'transit/keys?list=true': [],
  'kv2/metadata/large': [],
  'kv2/metadata/changed': [],
  'transit/keys/old': [],
  'transit/config/keys': [],
  'transit/cache-config': [],
  'pki/issuers?list=true': [],
  'pki/keys?list=true': [],
  'pki/certs?list=true': [],
  'pki/certs/revoked?list=true': [],
  'pki/issuer/first': [],
  'pki/issuer/main': [],
  'pki/issuer/sub': ['revocation_time_rfc3339'],
  'pki/config/issuers': [],
  'pki/config/keys': [],
  'pki/config/urls': [],
  'pki/config/cluster': [],
  'pki/config/crl': [],
  'pki/config/acme': [],
  'pki/config/auto-tidy': [],
  'pki/roles/web': [],
  'pki/roles/leased': [],
  'pki/roles/unstored': [],
  'pki/acme/mgmt/account/keyid?list=true': [],
  'pki/eab?list=true': ['key_info'],
  'ssh/config/ca': [],
  'ssh/config/zeroaddress': [],
  'ssh/roles/people': [],
  'ssh/roles/once': [],
  'database/config/shop': [],
  'database/static-roles/batch': [],
  'database/static-creds/batch': ['ttl'],
  'database/roles/app': [],
  'ldap/config': [],
  'ldap/role/app': [],
  'ldap/static-role/printer': [],
  'ldap/static-cred/printer': ['ttl'],
  'ldap/library/helpdesk': [],
  // Coffer has no cross-account static roles.
  'aws/static-roles/mailer': ['id', 'assume_role_arn', 'assume_role_session_name', 'external_id'],
  'aws/static-creds/mailer': ['ttl'],
  'aws/config/root': [],
  'aws/config/lease': [],
  'aws/roles/user': [],
  'aws/roles/deploy': [],
  'consul/config/access': [],
  'consul/roles/web': [],
  'consul/roles/mesh': [],
  'kubernetes/config': [],
  'kubernetes/roles/own': [],
  'kubernetes/roles/wide': [],
  'kubernetes/roles/viewer': [],
  'rabbitmq/config/lease': [],
  'rabbitmq/roles/app': [],
  'totp/keys/site': [],
};

/** Vault's timestamps have nanoseconds. */
const inMilliseconds = (data) =>
  JSON.parse(JSON.stringify(data).replace(/\d{4}-\d\d-\d\dT[\d:.]+Z/g, (time) => new Date(time).toISOString()));

const NOT_IMPORTED = ['database: connection "documents"', 'database: role "reader"'];

const skip = skipWithout(vaultProgram) || (!(consulProgram() && kubernetesPrograms()) && 'needs Consul and Kubernetes');

for (const storage of isLong ? Object.keys(STORAGES) : ['raft'])
  describe(`importing the secrets engines of a Vault with ${storage} storage`, { skip }, () => testImport(storage));

function testImport(storage) {
  const stops = [];
  let services, vault, coffer, held;

  before(async () => {
    services = await startServices((stop) => stops.push(stop));
    const stanza = STORAGES[storage](services);
    vault = await startServer({
      command: [vaultProgram, 'server'],
      storage: () => stanza,
      settings: 'raw_storage_endpoint = true\n',
      ...(isLong && { nodes: 2 }),
    });
    // In Consul, Coffer cannot store secrets as large as these.
    const converted = storage === 'postgresql' ? await convertedStorage() : undefined;
    coffer = await startServer({ storage: () => converted });
    await vault.write('identity/oidc/config', { issuer: 'https://old.example' });
    const filled = Object.entries(FILLS).map(async ([type, fill]) => [type, await fill(vault, services)]);
    held = Object.fromEntries(await Promise.all(filled));
    writeFileSync(join(vault.cluster.folder, 'keys'), vault.cluster.keys.join('\n'));
  });
  after(async () => {
    // The servers need their storage to stop.
    await Promise.all([vault, coffer].map((server) => server?.cluster.stop()));
    await Promise.all(stops.map((stop) => stop()));
  });

  const inFolder = (name) => join(vault.cluster.folder, name);
  const at = ({ url, cluster }) => ({
    env: environment({
      VAULT_ADDR: url,
      VAULT_TOKEN: cluster.token,
      VAULT_SOURCE_TOKEN: vault.cluster.token,
      HOME: vault.cluster.folder,
    }),
  });
  const operatorImport = (...args) => run(program, ['operator', 'import', ...args], at(coffer));
  async function convertedStorage() {
    const flags = [`-config=${vault.cluster.nodes[0].configFile}`, `-config-out=${inFolder('coffer.hcl')}`];
    await run(program, ['operator', 'import', 'verify', ...flags], at(vault));
    return /^storage [^}]*}/m.exec(readFileSync(inFolder('coffer.hcl'), 'utf8'))[0];
  }
  async function snapshot() {
    await run(vaultProgram, ['operator', 'raft', 'snapshot', 'save', inFolder('vault.snap')], at(vault));
    return [`-keys-file=${inFolder('keys')}`, inFolder('vault.snap')];
  }
  /** An address of Vault that calls `event` before the first request that matches. */
  async function addressWith(pattern, event) {
    let happened;
    const relay = await startRelay(vault, (line) => pattern.test(line) && (happened ??= event()));
    stops.push(relay.stop);
    return relay.url;
  }

  /** @returns what the report lists as not imported, of the mounts that were filled */
  function notImported({ stdout }) {
    assert.doesNotMatch(stdout, /has no importer/);
    const row = new RegExp(
      `^(\\S+)/ \\((?:openldap|${Object.keys(FILLS).join('|')})\\) +([a-zA-Z].+?) +\\d+ +\\S`,
      'gm',
    );
    const rows = stdout.slice(stdout.search(/^Stays behind/m)).matchAll(row);
    return [...rows].map(([, mount, what]) => `${mount}: ${what}`).sort();
  }
  async function assertEqualAt(path, ignored = []) {
    const [expected, actual] = [await data(path, vault), await data(path)];
    // With this storage, Vault does not sort lists.
    if (storage === 'postgresql' && path.endsWith('?list=true')) expected.keys.sort();
    const fields = Object.keys(expected).filter((field) => !ignored.includes(field));
    const pick = (from) => inMilliseconds(Object.fromEntries(fields.map((field) => [field, from[field]])));
    assert.deepEqual({ [path]: pick(actual) }, { [path]: pick(expected) });
  }
  const data = async (path, server = coffer) => (await server.read(path)).data;
  const revoke = ({ lease_id }) => coffer.write('sys/leases/revoke', { lease_id, sync: true });
  async function renewAndRevoke(lease, exists) {
    const renewed = await coffer.write('sys/leases/renew', { lease_id: lease.lease_id, increment: '2h' });
    assert.equal(renewed.lease_duration, 7200);
    assert.equal(await exists(), true);
    await revoke(lease);
    assert.equal(await exists(), false);
  }
  const canLogIn = ({ username, password }) =>
    run('psql', ['-h', '127.0.0.1', '-p', String(services.postgresql.port), '-U', username, '-c', '', 'postgres'], {
      env: environment({ PGPASSWORD: password }),
    }).then(
      () => true,
      ({ stderr }) => (assert.match(stderr, /authentication failed/), false),
    );
  async function crl(server, path) {
    const { body } = await call(server.url, 'GET', `pki/${path}/pem`);
    return execFileSync('openssl', ['crl', '-noout', '-text'], { input: body, encoding: 'utf8' });
  }
  const onCrl = async (serial) => (await crl(coffer, 'crl')).includes(serial.replaceAll(':', '').toUpperCase());

  it('has an importer for every built-in engine and database plugin', async () => {
    const [ours, theirs] = [await data('sys/plugins/catalog'), await data('sys/plugins/catalog', vault)];
    const imported = ENGINE_TRANSLATORS.flatMap(({ types }) => types);
    const shared = ours.secret
      .filter((type) => theirs.secret.includes(type))
      .map((type) => canonicalMountType('secret', type));
    assert.deepEqual(
      shared.filter((type) => !imported.includes(type)),
      [],
    );
    assert.deepEqual(
      // The tests of these engines import them.
      shared.filter((type) => !(type in FILLS) && !['azure', 'gcp', 'nomad'].includes(type)),
      [],
    );
    assert.deepEqual(
      VAULT_ONLY_PLUGINS.database,
      theirs.database.filter((name) => !ours.database.includes(name)).sort(),
    );
  });

  it('imports for a rehearsal, and reports as not imported only what is lost', async () => {
    const result = await operatorImport('-yes', '-force', ...(storage === 'raft' ? await snapshot() : [vault.url]));
    assert.deepEqual(notImported(result), NOT_IMPORTED);
    assert.doesNotMatch(result.stderr, /WARNING|unrecognized parameters/);
    assert.match(result.stdout, /^empty\/ \(ldap\) +mount/m);
    const mounts = await data('sys/mounts');
    assert.deepEqual([mounts['kv1/'].type, mounts['ldap/'].type], ['generic', 'openldap']);
    // Only AWS can tell whether that role hands out the mount's own user, and a rehearsal may not ask.
    const waiting = 'aws/static-creds/mailer';
    await assert.rejects(data(waiting), /condition: import-hold/);
    for (const [path, ignored] of Object.entries(EQUAL)) if (path !== waiting) await assertEqualAt(path, ignored);
  });

  if (storage === 'consul')
    it("does not register the rehearsal as Vault's service", async (t) => {
      const stanza = await convertedStorage();
      const rehearsal = await startServer({ storage: () => stanza });
      t.after(() => rehearsal.cluster.stop());
      const headers = { 'X-Consul-Token': CONSUL_TOKEN };
      const { body } = await call(services.consul.url, 'GET', 'agent/services', { headers });
      assert.deepEqual(
        Object.values(body)
          .map(({ Port }) => Port)
          .sort(),
        vault.cluster.nodes.map(({ apiPort }) => apiPort).sort(),
      );
    });

  // import-catch-up.test.mjs has the short form.
  if (isLong)
    it('rehearses under a rate limit, with usage counters and a write during the run', async () => {
      await eventually('the usage counters', () => vault.read('sys/raw/sys/billing?list=true'), 180_000, 1000);
      const quota = 'sys/quotas/rate-limit/global';
      await vault.write(quota, { rate: 70 });
      const address = await addressWith(/sys\/token\/salt/, () =>
        eventually('a write', () => vault.write('kv2/data/during', { data: { n: 1 } })),
      );
      const { stderr } = await operatorImport('-yes', '-force', address).catch((error) => error);
      for (const { cluster } of [vault, coffer])
        await eventually('no quota', () => cluster.must('DELETE', quota).then(() => true));
      assert.match(stderr, /The copy is incomplete, .*: kv2\/ \(kv\)\. /);
    });

  it('catches up from the running server through a leader change, and cuts over', async () => {
    await Promise.all(Object.entries(CHANGES).map(([type, change]) => change(vault, held[type])));
    await vault.write('sys/audit/file', { type: 'file', options: { file_path: inFolder('audit.log') } });
    const address = await addressWith(/sys\/raw\/logical\/.*list=true/, () => vault.write('sys/step-down'));
    const result = await operatorImport('-yes', '-force', '-cut-over', address);
    assert.deepEqual(notImported(result), NOT_IMPORTED);
    assert.match(result.stderr, /Reading the storage[^]*Checking whether the source changed[^]*Success! Cut over/);
    assert.match(vault.cluster.nodes[0].process.log, /stepping down/);
  });

  for (const [path, ignored] of Object.entries(EQUAL))
    it(`returns the same at ${path}`, () => assertEqualAt(path, ignored));

  it('passes the verification', async () => {
    await vault.cluster.must('DELETE', 'sys/audit/file');
    const hana = ['-ignore=database/config/documents', '-ignore=database/roles/reader'];
    const flags = ['-format=json', `-audit-log=${inFolder('audit.log')}`, ...hana];
    const { stdout } = await operatorImport('verify', ...flags, vault.url).catch((error) => error);
    const { result, comparison, audit_logs: logs } = JSON.parse(stdout);
    const { differences, failures, parts } = comparison;
    assert.deepEqual(
      [...differences, ...failures, ...logs[0].findings].map((row) => JSON.stringify(row)),
      [],
    );
    assert.equal(result, 'passed');
    assert.ok(parts.find(({ name }) => name === 'leases').equal > 5);
  });

  it('has the changed, deleted and destroyed versions of secrets', async () => {
    for (const version of [3, 4]) await assertEqualAt(`kv2/data/changed?version=${version}`);
    for (const version of [1, 2])
      assert.equal((await coffer.request('GET', `kv2/data/changed?version=${version}`)).status, 404);
  });

  it('has renewed leases with their new expiry, and no revoked ones', async () => {
    const { renewed, revoked, later } = held.database;
    const lookUp = (server, { lease_id }) => server.request('POST', 'sys/leases/lookup', { lease_id });
    for (const lease of [renewed, later]) {
      const expiry = async (server) => Date.parse((await lookUp(server, lease)).body.data.expire_time);
      assert.equal(await expiry(coffer), await expiry(vault));
      assert.equal(await canLogIn(lease.data), true);
    }
    assert.equal((await lookUp(coffer, revoked)).status, 400);
  });

  it('imports secrets of any size that Vault stored', async () => {
    const { versions, large } = held.kv;
    assert.ok((await data('kv1/large')).value === large);
    assert.equal((await coffer.request('GET', 'kv2/data/large?version=2')).status, 404);
    await coffer.write('kv2/undelete/large', { versions: [2] });
    for (const version of [1, 2, 4, 6, 7])
      assert.ok((await data(`kv2/data/large?version=${version}`)).data.value === versions[version - 1], `${version}`);
    for (const version of [3, 5])
      assert.equal((await coffer.request('GET', `kv2/data/large?version=${version}`)).status, 404);
    assert.equal((await data('kv2/metadata/empty')).max_versions, 3);
  });

  it('decrypts with archived and new versions of a transit key', async () => {
    await coffer.write('transit/keys/old/config', { min_decryption_version: 1 });
    for (const ciphertext of Object.values(held.transit))
      assert.equal((await coffer.write('transit/decrypt/old', { ciphertext })).data.plaintext, HELLO);
  });

  it("unwraps a key that was wrapped with Vault's wrapping key", async () => {
    const { public_key } = await data('transit/wrapping_key', vault);
    await vault.write('transit/keys/destination/import', { type: 'rsa-4096', public_key });
    await vault.write('transit/keys/own', { exportable: true });
    const { ciphertext } = (await vault.write('transit/encrypt/own', { plaintext: HELLO })).data;
    const { keys } = await data('transit/byok-export/destination/own', vault);
    await coffer.write('transit/keys/own/import', { ciphertext: keys[1] });
    assert.equal((await coffer.write('transit/decrypt/own', { ciphertext })).data.plaintext, HELLO);
  });

  it('serves CRLs at the URLs in issued certificates, with higher numbers', async () => {
    const number = async (server, path) => Number(/CRL Number: *\n *(\d+)/.exec(await crl(server, path))[1]);
    for (const { issuer_id: id } of [held.pki.first, held.pki.main]) {
      const path = `issuer/${id}/crl`;
      const highest = Math.max(await number(vault, path), await number(vault, `${path}/delta`));
      assert.ok((await number(coffer, path)) > highest, path);
    }
    const { good, later, revoked, revokedLater, unstored } = held.pki;
    const serials = [good, later, revoked, revokedLater, unstored].map((issued) => issued.data.serial_number);
    const sub = (await data('pki/issuers?list=true')).key_info[held.pki.sub].serial_number;
    assert.deepEqual(await Promise.all([...serials, sub].map(onCrl)), [false, false, true, true, true, true]);
  });

  it('revokes a certificate by its lease', async () => {
    const { leased } = held.pki;
    await revoke(leased);
    assert.ok((await data(`pki/cert/${leased.data.serial_number}`)).revocation_time > 0);
  });

  it('serves the ACME accounts and EAB keys of Vault', async () => {
    const { client, deactivated, certificate, used, unused } = held.pki.acme;
    assert.equal((await deactivated.order(coffer)).status, 401);
    assert.equal((await new AcmeClient(client.directory).register(coffer, used)).status, 401);
    assert.equal((await new AcmeClient(client.directory).register(coffer, unused)).status, 201);
    assert.deepEqual((await client.post(coffer, client.kid)).body.contact, ['mailto:ops@example.com']);
    const revoked = await client.post(coffer, 'revoke-cert', { certificate: certificate.raw.toString('base64url') });
    assert.equal(revoked.status, 200, JSON.stringify(revoked.body));
    assert.match(await client.certificate(coffer), /BEGIN CERTIFICATE/);
  });

  it('accepts an unused SSH one-time password once, unless its lease is revoked', async () => {
    const { unused, used, usedBefore, revocable } = held.ssh;
    const verify = (otp) => coffer.request('POST', 'ssh/verify', { otp: otp.data.key });
    assert.deepEqual((await verify(unused)).body.data, { username: 'ann', ip: '10.1.2.3', role_name: 'once' });
    await revoke(revocable);
    for (const otp of [unused, used, usedBefore, revocable]) assert.equal((await verify(otp)).status, 400);
  });

  it('renews and revokes a database user', async () => {
    const { lease } = held.database;
    await renewAndRevoke(lease, () => canLogIn(lease.data));
  });

  it('renews and revokes an LDAP account', async () => {
    const { lease } = held.ldap;
    const directory = new Client({ url: `ldap://127.0.0.1:${services.slapd.port}` });
    stops.push(() => directory.unbind());
    await directory.bind(SLAPD_ADMIN.dn, SLAPD_ADMIN.password);
    await renewAndRevoke(
      lease,
      async () => (await directory.search(BASE, { filter: '(sn=app)' })).searchEntries.length > 0,
    );
    assert.ok((await data('ldap/creds/app')).password);
  });

  it('renews and revokes an IAM user, and revokes the lease of an STS session', async () => {
    const users = async () => (await services.iam.send(new ListUsersCommand({ PathPrefix: '/apps/' }))).Users;
    await renewAndRevoke(held.aws.lease, async () => (await users()).length > 0);
    await coffer.write('sys/leases/lookup', { lease_id: held.aws.session.lease_id });
    await revoke(held.aws.session);
    assert.ok((await data('aws/creds/user')).secret_key);
  });

  it('renews and revokes a Consul token', async () => {
    const { lease } = held.consul;
    const headers = { 'X-Consul-Token': CONSUL_TOKEN };
    const tokens = async () => (await call(services.consul.url, 'GET', 'acl/tokens', { headers })).body;
    await renewAndRevoke(lease, async () => (await tokens()).some((token) => token.AccessorID === lease.data.accessor));
    assert.ok((await data('consul/creds/web')).token);
  });

  it('deletes the Kubernetes objects of a lease, and no others', async () => {
    const rbac = '/apis/rbac.authorization.k8s.io/v1';
    const lists = [
      '/api/v1/namespaces/shop/serviceaccounts',
      ...['roles', 'rolebindings', 'clusterroles', 'clusterrolebindings'].map((kind) => `${rbac}/${kind}`),
    ];
    const names = async () =>
      (await Promise.all(lists.map((list) => services.kubernetes.ask('GET', list))))
        .flatMap(({ body }) => body.items.map(({ metadata }) => metadata.name))
        .filter((name) => /^(v-|viewer$)/.test(name));
    assert.equal((await names()).length, 7);
    for (const lease of held.kubernetes.leases) await revoke(lease);
    assert.deepEqual(await names(), ['viewer']);
  });

  it('renews and revokes a RabbitMQ user', async () => {
    const { lease } = held.rabbitmq;
    await renewAndRevoke(lease, () => services.rabbitmq.users.has(lease.data.username));
  });

  it('rotates the passwords of imported static roles', async () => {
    assert.equal(await canLogIn(await data('database/static-creds/batch', vault)), true);
    for (const [mount, creds, name] of [
      ['database', 'static-creds', 'batch'],
      ['ldap', 'static-cred', 'printer'],
    ]) {
      const path = `${mount}/${creds}/${name}`;
      const [theirs, ours] = [await data(path, vault), await data(path)];
      assert.ok(Math.abs(theirs.ttl - ours.ttl) < 30, `${theirs.ttl} ${ours.ttl}`);
      await coffer.write(`${mount}/rotate-role/${name}`);
      assert.notEqual((await data(path)).password, theirs.password);
    }
    assert.equal(await canLogIn(await data('database/static-creds/batch')), true);
  });

  it('lets only its borrower check an LDAP account in, and checks it in when that token is revoked', async () => {
    const [first, second] = held.ldap.checkOuts;
    const name = ({ lease }) => lease.data.service_account_name;
    const isAvailable = async (checkOut) => (await data('ldap/library/helpdesk/status'))[name(checkOut)].available;
    const checkIn = async ({ token }) =>
      (await coffer.request('POST', 'ldap/library/helpdesk/check-in', { service_account_names: name(first) }, token))
        .status;
    await coffer.write('sys/leases/renew', { lease_id: first.lease.lease_id });
    await revoke(held.ldap.staleCheckOut.lease);
    assert.deepEqual([await checkIn(second), await isAvailable(first)], [400, false]);
    assert.deepEqual([await checkIn(first), await isAvailable(first)], [200, true]);
    assert.equal(await isAvailable(second), false);
    await coffer.write('auth/token/revoke', { token: second.token });
    await eventually('the check-in', () => isAvailable(second));
  });
}
