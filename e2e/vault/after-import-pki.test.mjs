/** Takes CAs that Vault and OpenSSL made through their next steps. OpenSSL, Go and Java judge the results. */
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import { promisify } from 'node:util';
import { coffer as program } from '../harness/program.mjs';
import { assertVerdicts } from './after-import-pki/consumers.mjs';
import { ORIGINS, STEPS, assertOcsp, casesOf, createHierarchy, crlOf } from './after-import-pki/hierarchy.mjs';
import { REQUESTS, decodedObjects } from './after-import-pki/signed-objects.mjs';
import { startServer } from './import-engines/server.mjs';
import { environment, skipWithout, vault as vaultProgram } from './programs.mjs';

const cli = (command, { url, cluster }, ...args) =>
  promisify(execFile)(command, args, {
    env: environment({ VAULT_ADDR: url, VAULT_TOKEN: cluster.token, HOME: cluster.folder }),
  });

async function assertLife(server, hierarchy, steps = Object.keys(STEPS)) {
  const ca = structuredClone(hierarchy);
  const cases = [];
  for (const name of steps) cases.push(...(await casesOf(server, ca, name, await STEPS[name](server, ca))));
  await assertVerdicts(server, cases);
  await assertOcsp(server, ca);
}

/** Vault drops the revocations of a retired issuer from its CRL. */
const STEPS_IN_VAULT = Object.keys(STEPS).filter((name) => !name.startsWith('retire'));

describe('PKI after an import', { skip: skipWithout(vaultProgram) }, () => {
  let vault, imported;
  const ofVault = {};

  before(async () => {
    vault = await startServer({ command: [vaultProgram, 'server'] });
    imported = await startServer();
    for (const origin of Object.keys(ORIGINS)) ofVault[origin] = await createHierarchy(vault, origin);
    const [keys, snapshot] = ['keys', 'vault.snap'].map((name) => join(vault.cluster.folder, name));
    writeFileSync(keys, vault.cluster.keys.join('\n'));
    await cli(vaultProgram, vault, 'operator', 'raft', 'snapshot', 'save', snapshot);
    await cli(program, imported, 'operator', 'import', '-yes', '-cut-over', `-keys-file=${keys}`, snapshot);
  });
  after(() => Promise.all([vault, imported].map((server) => server?.cluster.stop())));

  for (const origin of Object.keys(ORIGINS)) {
    // Vault renews OpenSSL's CAs under other names.
    if (origin !== 'openssl') it(`${origin} CAs in Vault`, () => assertLife(vault, ofVault[origin], STEPS_IN_VAULT));
    it(`${origin} CAs after the import`, () => assertLife(imported, ofVault[origin]));
  }

  it('issues a certificate that Go parses when a role repeats a policy', async () => {
    const { int, paths } = await createHierarchy(imported, 'generated', 'policies');
    await imported.write(`${int}/roles/twice`, { allow_any_name: true, policy_identifiers: '1.2.3.4,1.2.3.4' });
    const { data } = await imported.write(`${int}/issue/twice`, { common_name: 'a.example.com', ttl: '1h' });
    const path = [data.certificate, ...paths.original];
    await assertVerdicts(imported, [{ name: 'leaf', path, crl: await crlOf(imported, int), status: 'good' }]);
  });

  for (const [name, requests] of Object.entries(REQUESTS))
    it(`signs the same objects as Vault: ${name}`, async () => {
      const [expected, actual] = await Promise.all([vault, imported].map((one) => decodedObjects(one, name, requests)));
      assert.deepEqual(actual, expected);
    });
});
