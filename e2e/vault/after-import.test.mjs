/**
 * Takes each kind of object through the rest of its life, and lets its real consumer judge old and new together. The
 * same assertions hold on Vault, on Coffer after an import from Vault, and on Coffer after an upgrade.
 */
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, describe, it } from 'node:test';
import { promisify } from 'node:util';
import { coffer } from '../harness/program.mjs';
import { verifyStorage } from '../harness/verify.mjs';
import { latestRelease, programOf } from '../releases/releases.mjs';
import { approle } from './after-import/approle.mjs';
import { database } from './after-import/database.mjs';
import { identity } from './after-import/identity.mjs';
import { kv } from './after-import/kv.mjs';
import { ldap } from './after-import/ldap.mjs';
import { oidc } from './after-import/oidc.mjs';
import { ssh } from './after-import/ssh.mjs';
import { tokens } from './after-import/tokens.mjs';
import { totp } from './after-import/totp.mjs';
import { transit } from './after-import/transit.mjs';
import { startServer } from './import-engines/server.mjs';
import { environment, skipWithout, vault } from './programs.mjs';

const KINDS = { transit, ssh, database, ldap, oidc, totp, kv, tokens, approle, identity };

function succeeded({ code, output }) {
  assert.equal(code, 0, output);
  return output;
}

async function importSnapshot({ server: source, folder, onStop }) {
  const target = await startServer();
  onStop(() => target.cluster.stop());
  const [keys, snapshot] = ['keys', 'vault.snap'].map((name) => join(folder, name));
  writeFileSync(keys, source.cluster.keys.join('\n'));
  async function operator(program, { url, cluster }, ...args) {
    const env = environment({
      VAULT_ADDR: url,
      VAULT_TOKEN: cluster.token,
      VAULT_SOURCE_TOKEN: source.cluster.token,
      HOME: folder,
    });
    const {
      code = 0,
      stdout,
      stderr,
    } = await promisify(execFile)(program, ['operator', ...args], { env }).catch((error) => error);
    return { code, output: stdout + stderr };
  }
  succeeded(await operator(vault, source, 'raft', 'snapshot', 'save', snapshot));
  const importReport = succeeded(
    await operator(coffer, target, 'import', '-yes', '-cut-over', `-keys-file=${keys}`, snapshot),
  );
  const verification = await operator(coffer, target, 'import', 'verify', source.url);
  await source.cluster.stop();
  return { server: target, program: coffer, importReport, verification };
}

async function upgrade({ server: { cluster } }) {
  await cluster.upgrade(cluster.nodes[0]);
  await cluster.ready();
  return { program: coffer };
}

for (const [title, origin, migrate] of [
  ['objects that stay in Vault', 'vault'],
  ['objects imported from Vault', 'vault', importSnapshot],
  [`objects upgraded from ${latestRelease.version}`, 'release', upgrade],
])
  describe(title, { skip: skipWithout(vault) }, () => {
    const stops = [];
    const context = { origin, onStop: (stop) => stops.unshift(stop) };
    const steps = {};

    before(async () => {
      context.folder = mkdtempSync(join(tmpdir(), 'coffer-after-import-'));
      context.onStop(() => rmSync(context.folder, { recursive: true, force: true }));
      context.program = origin === 'vault' ? vault : await programOf(latestRelease);
      const server = await startServer({ command: [context.program, 'server'] });
      context.onStop(() => server.cluster.stop());
      context.server = server;
      for (const [name, fill] of Object.entries(KINDS)) steps[name] = await fill(server, context);
      Object.assign(context, await migrate?.(context));
    });
    after(async () => {
      for (const stop of stops) await stop();
    });

    if (migrate === importSnapshot) it('pass operator import verify', () => succeeded(context.verification));

    for (const name of Object.keys(KINDS))
      it(name, async (t) => {
        for (const [step, run] of Object.entries(steps[name]))
          await t.test(step, () => run(context.server, { isVault: !migrate }));
      });

    if (migrate) it('leave the storage intact', () => verifyStorage(context.server.cluster));
  });
