/**
 * Each configuration write of the recorded conversations is sent twice, and then what a read returns is written back.
 * Coffer must accept or reject each as Vault does, and change the same fields. second-run/differences.json has the
 * exceptions, by reason.
 */
import assert from 'node:assert/strict';
import { globSync, mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { it } from 'node:test';
import { startDevServer } from '../harness/cluster.mjs';
import { parse } from '../conformance/replay.mjs';
import { SERVICES } from '../conformance/services.mjs';
import { skipWithout, startVault, vault } from './programs.mjs';
import known from './second-run/differences.json' with { type: 'json' };
import { repeatWrites } from './second-run/repeat.mjs';

const directory = join(import.meta.dirname, '../conformance/conversations');
const conversations = globSync('**/*.txt', { cwd: directory })
  .sort()
  .map((file) => ({ file, ...parse(readFileSync(join(directory, file), 'utf8')) }))
  .filter(({ isFromVault }) => isFromVault);

/** Each server has services of its own, because it changes their passwords. */
async function outcomesOf(t, start) {
  const variables = { audit_dir: mkdtempSync(join(tmpdir(), 'coffer-second-run-')) };
  const server = await start();
  t.after(async () => {
    await server.stop();
    rmSync(variables.audit_dir, { recursive: true });
  });
  for (const [name, startService] of Object.entries(SERVICES)) {
    const { address, stop } = await startService(dirname(directory));
    t.after(stop);
    variables[name] = address;
  }
  const outcomes = new Map();
  const target = { addr: server.url, token: 'root', variables };
  for (const conversation of conversations)
    for (const [step, outcome] of await repeatWrites(conversation, target))
      outcomes.set(`${conversation.file}:${step}`, outcome);
  return outcomes;
}

function differencesOf(step, theirs, ours) {
  return Object.keys({ ...theirs.fields, ...ours.fields }).flatMap((name) => {
    const [expected, actual] = [theirs, ours].map(({ fields }) => JSON.stringify(fields[name]) ?? 'unchanged');
    const errors = [...theirs.errors, ...ours.errors].join(' ').replace(/\s+/g, ' ');
    return expected === actual ? [] : [`${step}: ${name}: Vault ${expected}, Coffer ${actual} ${errors}`];
  });
}

it('a second write has the effect that it has in Vault', { skip: skipWithout(vault) }, async (t) => {
  const theirs = await outcomesOf(t, startVault);
  const ours = await outcomesOf(t, startDevServer);
  const steps = [...theirs.keys()];
  t.diagnostic(`compared ${steps.length} writes`);
  assert.ok(steps.length > 1000);
  assert.deepEqual(
    steps.filter((step) => !ours.has(step)),
    [],
  );
  const found = steps.flatMap((step) => differencesOf(step, theirs.get(step), ours.get(step)));
  const patterns = Object.values(known).flatMap((list) => list.map((pattern) => new RegExp(pattern)));
  const unexplained = found.filter((line) => !patterns.some((pattern) => pattern.test(line)));
  const obsolete = patterns.filter((pattern) => !found.some((line) => pattern.test(line)));
  assert.ok(unexplained.length === 0, `differences without a reason:\n${unexplained.join('\n')}`);
  assert.deepEqual(obsolete, []);
});
