/** hvac, Vault's client for Python, at the release that requirements.txt names, through each node of a cluster. */
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import { fileURLToPath } from 'node:url';
import { runFreeradius, runPostgresqlWithPasswords, runSlapd } from '../../libs/testing/dist/databases/index.js';
import { Cluster, cleanEnvironment } from '../harness/cluster.mjs';
import { SERVICES } from '../engines/outside-services.mjs';
import { isLong } from '../harness/long.mjs';
import { hvacPython } from '../vault/programs.mjs';

const here = join(dirname(fileURLToPath(import.meta.url)), 'python');

function unittest(program, file, environment) {
  return new Promise((resolve, reject) => {
    const child = spawn(program, [join(here, file), '-v'], { env: { ...cleanEnvironment(), ...environment } });
    let output = '';
    child.stdout.on('data', (data) => (output += data));
    child.stderr.on('data', (data) => (output += data));
    child.once('error', reject);
    child.once('close', (code) => resolve({ code, output }));
  });
}

describe('hvac', () => {
  let cluster;
  let program;
  let database;
  let slapd;
  let radius;
  before(async () => {
    database = await runPostgresqlWithPasswords();
    database.run(
      "CREATE ROLE steward SUPERUSER LOGIN PASSWORD 'steward-pw'; CREATE ROLE clerk LOGIN PASSWORD 'clerk-pw'",
    );
    slapd = await runSlapd({ ldif: readFileSync(join(here, '../../conformance/services/ldap.ldif'), 'utf8') });
    radius = await runFreeradius('s3cret', { ann: 'ann-pw' });
    program = hvacPython();
    cluster = await Cluster.start({ nodes: 3 });
  });
  after(async () => {
    await cluster?.stop();
    for (const service of [database, slapd, radius]) await service?.program.remove();
  });

  for (const number of isLong ? [1, 2, 3] : [2]) {
    it(`works through node ${number}`, async () => {
      const { code, output } = await unittest(program, 'use_hvac.py', {
        VAULT_ADDR: cluster.nodes[number - 1].url,
        VAULT_TOKEN: cluster.token,
        UNSEAL_KEY: cluster.keys[0],
        POSTGRES: `127.0.0.1:${database.port}`,
        LDAP: `127.0.0.1:${slapd.port}`,
        RADIUS: `127.0.0.1:${radius.port}`,
      });
      assert.equal(code, 0, output + (code === 0 ? '' : cluster.logs(8000)));
      assert.doesNotMatch(output, /skipped/);
    });
  }

  it('gets credentials of AWS, LDAP and Consul through a standby', async (t) => {
    const start = async (name) => {
      const service = await SERVICES[name]?.();
      if (service) t.after(() => service.stop());
      return service;
    };
    const [aws, consul] = await Promise.all(['aws', 'consul'].map(start));
    const access = consul?.writes(consul.port)['config/access'];
    const { code, output } = await unittest(program, 'use_hvac_engines.py', {
      VAULT_ADDR: (await cluster.standbys())[0].url,
      VAULT_TOKEN: cluster.token,
      AWS: `http://127.0.0.1:${aws.port}`,
      LDAP: `127.0.0.1:${slapd.port}`,
      ...(access ? { CONSUL: access.address, CONSUL_TOKEN: access.token } : {}),
    });
    assert.equal(code, 0, output + (code === 0 ? '' : cluster.logs(8000)));
  });
});
