/** The manual's pages for other tools and for operators run as printed, apart from addresses and absolute paths. */
import assert from 'node:assert/strict';
import { copyFileSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import { TestAuthority, condaPrograms, pythonPrograms, runMariadb } from '../../libs/testing/dist/databases/index.js';
import { Cluster, ServerProcess } from '../harness/cluster.mjs';
import { isLong } from '../harness/long.mjs';
import { blocksOf } from '../harness/printed-commands.mjs';
import { filesOf, pathWith, saveFiles, shell, textOf } from '../harness/printed-examples.mjs';
import { eventually, freePort, root } from '../harness/program.mjs';

const [HARDENING, MONITORING] = ['security/hardening.md', 'operations/monitoring.md'];

describe('the manual, on a hardened cluster', () => {
  const local = {};
  const localized = (text) => Object.entries(local).reduce((all, [from, to]) => all.replaceAll(from, to), text);
  let authority, cluster, admin;
  const run = (script, env) => shell(localized(script), cluster.folder, { ...admin, ...env });
  const section = (page, heading, env) => run(blocksOf(page, heading).join(''), env);
  const file = (name) => readFileSync(join(cluster.folder, name), 'utf8');

  before(async () => {
    authority = await TestAuthority.create();
    const { certFile, keyFile, caFile } = await authority.issue('node');
    Object.assign(local, {
      '/etc/coffer/node.pem': certFile,
      '/etc/coffer/node.key': keyFile,
      '/etc/coffer/ca.pem': caFile,
    });
    for (const host of [1, 2, 3])
      for (const port of [8200, 8210]) local[`10.0.0.${host}:${port}`] = `127.0.0.1:${await freePort()}`;
    const printed = filesOf(HARDENING)['hardening.hcl'] + filesOf(MONITORING)['metrics.hcl'];
    const settings = ({ id }) => localized(printed.replaceAll('10.0.0.1', `10.0.0.${id.at(-1)}`));
    assert.doesNotMatch(settings({ id: '1' }), /10\.0\.0\./);
    cluster = await Cluster.start({ nodes: isLong ? 3 : 1, settings });
    local['/var/log/coffer'] = cluster.folder;
    admin = { VAULT_ADDR: `https://${local['10.0.0.1:8200']}`, VAULT_CACERT: caFile, VAULT_TOKEN: cluster.token };
    await section(HARDENING, 'Audit and quotas');
  });
  after(async () => {
    await cluster?.stop();
    authority?.remove();
  });

  it('generates a password from a policy', async () => {
    const password = (await section('concepts/password-policies.md')).split('\n').at(-1);
    assert.match(password, /^(?=(.*\d){4})(?=.*[-_])[a-z\d_-]{24}$/);
  });

  it('issues a PKCS#12 archive', async () => {
    await cluster.must('POST', 'sys/mounts/pki_int', { type: 'pki' });
    await cluster.must('POST', 'pki_int/root/generate/internal', { common_name: 'CA', key_type: 'ec', ttl: '48h' });
    await cluster.must('POST', 'pki_int/roles/web', { allow_any_name: true, key_type: 'ec' });
    await section('secrets/pki.md', 'PKCS#12');
    assert.match(await run('openssl pkcs12 -in www.p12 -passin file:www.password -nodes'), /BEGIN PRIVATE KEY/);
    assert.ok(!file('audit.log').includes(file('www.password').trim()));
  });

  it("rejects PKCS#12 in the agent's pkiCert, which would issue a certificate at each retry", async () => {
    const config = `exit_after_auth = true
template_config { exit_on_retry_failure = true }
auto_auth {
  method "token_file" { config = { token_file_path = "token" } }
}
template {
  contents    = ${JSON.stringify('{{ pkiCert "pki_int/issue/web" "common_name=web" "format=pkcs12_bundle" }}')}
  destination = "web.p12"
}`;
    writeFileSync(join(cluster.folder, 'token'), cluster.token);
    writeFileSync(join(cluster.folder, 'agent.hcl'), config);
    await assert.rejects(run('coffer agent -config=agent.hcl'), /pkiCert reads only PEM/);
  });

  if (isLong) {
    it('is scraped by Prometheus', async (t) => {
      const config = localized(filesOf(MONITORING)['prometheus.yml']);
      assert.doesNotMatch(config, /10\.0\.0\./);
      const { folder } = cluster;
      writeFileSync(join(folder, 'prometheus.yml'), config);
      copyFileSync(join(root, 'helm/monitoring/alerts.yaml'), join(folder, 'alerts.yaml'));
      const address = `127.0.0.1:${await freePort()}`;
      const command = ['prometheus', `--config.file=${folder}/prometheus.yml`, `--storage.tsdb.path=${folder}/tsdb`];
      const server = new ServerProcess([...command, `--web.listen-address=${address}`], `${folder}/prometheus.log`);
      t.after(() => server.end());
      const queries = [...textOf(MONITORING).matchAll(/^\| `(.+)` +\| (\d) /gm)];
      assert.equal(queries.length, 4);
      for (const [, query, value] of queries)
        await eventually(`${query} is ${value}`, async () => {
          const response = await fetch(`http://${address}/api/v1/query?${new URLSearchParams({ query })}`);
          return (await response.json()).data.result[0]?.value[1] === value;
        });
      assert.match(await (await fetch(`http://${address}/api/v1/rules`)).text(), /CofferSealed/);
    });

    it('encrypts a file with sops', async () => {
      const page = 'applications/sops.md';
      const PATH = pathWith(condaPrograms('sops', ['go-sops=3']));
      await section(page, 'Setup');
      const user = { PATH, VAULT_TOKEN: await run('coffer token create -policy=sops-shop -field=token') };
      assert.equal(await section(page, 'Encrypt and decrypt', user), 'password: example');
      assert.match(file('secrets.yaml'), /^password: ENC\[[^]*vault:v1:/);
      await section(page, 'Rotate the key', { PATH });
      assert.match(file('secrets.yaml'), /vault:v2:/);
      assert.equal(await run('sops decrypt secrets.yaml', user), 'password: example');
    });

    it('runs the Ansible playbook', async () => {
      const page = 'applications/ansible.md';
      const lists = ['', 'ansible-'].map((name) => join(import.meta.dirname, `python/${name}requirements.txt`));
      const env = { PATH: pathWith(pythonPrograms('e2e-ansible', ...lists)), HOME: cluster.folder, LC_ALL: 'C.UTF-8' };
      saveFiles(page, cluster.folder);
      const [[setup], [play]] = [blocksOf('applications/overview.md', 'Setup'), blocksOf(page, 'Run')];
      assert.match(await run(`${setup}unset VAULT_TOKEN\n${play}${play}`, env), /changed=1[^]*changed=0/);
      assert.equal(file('shop-password'), 'example');
    });

    it("holds MariaDB's keys across a rotation and a restart", async (t) => {
      const page = 'applications/mariadb.md';
      // Installing the package would load the plugin into the machine's own server.
      const unpack = 'apt-get download mariadb-plugin-hashicorp-key-management; dpkg --extract ./*.deb plugin';
      await shell(unpack, authority.folder);
      await section(page, 'Setup');
      const options = join(authority.folder, 'keys.cnf');
      writeFileSync(options, `${file('keys.cnf')}plugin-dir = ${authority.folder}/plugin/usr/lib/mysql/plugin\n`);
      const { program, run: execute } = await runMariadb(undefined, options);
      t.after(() => program.remove());
      const select = (query) => run(`mariadb --no-defaults -S ${program.folder}/socket -u root -Ne '${query}'`);
      execute(filesOf(page)['cards.sql']);
      execute('CREATE TABLE shop.plain AS SELECT * FROM shop.cards');
      await section(page, 'Renew the token');
      await section(page, 'Rotate the key');
      await program.end();
      const isPlain = (table) => readFileSync(join(program.folder, `data/shop/${table}.ibd`)).includes('Ann Example');
      assert.deepEqual(['plain', 'cards'].map(isPlain), [true, false]);
      await program.start();
      assert.equal(await select('SELECT holder FROM shop.cards'), 'Ann Example');
      const version = 'SELECT MAX(CURRENT_KEY_VERSION) FROM information_schema.INNODB_TABLESPACES_ENCRYPTION';
      assert.equal(await select(version), '2');
    });
  }

  it('hides the version, requires TLS 1.3, audits, and ends without a root token', async () => {
    const status = 'curl -sS --cacert "$VAULT_CACERT" "$VAULT_ADDR/v1/sys/seal-status"';
    assert.equal(JSON.parse(await run(status)).version, '');
    await assert.rejects(run(`${status} --tls-max 1.2`), /protocol version/);
    const { auth } = await cluster.must('POST', 'auth/token/create', { policies: ['default'] });
    assert.equal(auth.lease_duration, 3600);
    await section(HARDENING, 'Access');
    assert.equal((await cluster.request(cluster.nodes[0], 'GET', 'sys/mounts')).status, 403);
    assert.match(file('audit.log'), /auth\/token\/revoke-self/);
  });
});
