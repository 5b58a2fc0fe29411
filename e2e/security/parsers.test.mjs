/**
 * Every parser of PKI, OCSP, ACME, EST, transit, SSH and TOTP gets documents that were well-formed before a small
 * damage. None may be answered by a 5xx, neither at once nor when what was taken is used.
 *
 * COFFER_FUZZ_SECONDS is for how long, COFFER_FUZZ_SEED which damages. In the short form, each parser gets `ROUNDS` inputs.
 * Keys are new in each run, so a failure shows its whole request.
 */
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { TestNameServer } from '../../libs/testing/dist/name-server.js';
import { SeededRandom } from '../../libs/testing/dist/sim/seeded-random.js';
import { startDevServer } from '../harness/cluster.mjs';
import { testSeed } from '../harness/program.mjs';
import { acmeTargets } from './parsers/acme.mjs';
import { askerOf } from './parsers/asker.mjs';
import { sshTargets, totpTargets, transitTargets } from './parsers/keys.mjs';
import { pkiTargets } from './parsers/pki.mjs';
import { makeSamples } from './parsers/samples.mjs';

const IS_LONG = process.env.COFFER_FUZZ_SECONDS !== undefined;
const SECONDS = Number(process.env.COFFER_FUZZ_SECONDS ?? 0);
const SEED = Number(process.env.COFFER_FUZZ_SEED ?? testSeed(20261226));
const ROUNDS = 10;
/** Then all mounts are made anew: they fill up, and ACME limits what one account orders. */
const ROUNDS_OF_MOUNTS = 400;
const ENGINES = [pkiTargets, acmeTargets, transitTargets, sshTargets, totpTargets];

it(`no damaged input is answered by a 5xx (seed ${SEED})`, { timeout: (SECONDS + 600) * 1000 }, async (test) => {
  const server = await startDevServer();
  const nameServer = await TestNameServer.open();
  test.after(() => Promise.all([server.stop(), nameServer.close()]));
  const [random, samples] = [new SeededRandom(SEED), makeSamples(server.folder)];
  const surprises = new Set();
  const tried = new Map();
  let target = '';
  const asker = askerOf(server, (kind, shown) => {
    // At once: the long form is watched while it runs.
    const cause = /cause=(.*)\n$/.exec(server.process.log.slice(-2000))?.[1] ?? '';
    const surprise = `${target}: ${kind} ${cause.replace(/\d+/g, 'N').slice(0, 100)}`;
    if (!surprises.has(surprise)) console.log(`${surprise}\n${shown}`);
    surprises.add(surprise);
  });
  const endMs = Date.now() + SECONDS * 1000;
  let targets;
  for (let round = 0; round < ROUNDS || Date.now() < endMs; round++) {
    if (round % ROUNDS_OF_MOUNTS === 0) {
      targets = {};
      for (const engine of ENGINES) Object.assign(targets, await engine(asker, random, samples, nameServer));
    }
    for (target of Object.keys(targets)) {
      await targets[target]();
      const { inputs = 0, requests = 0, taken = 0 } = tried.get(target) ?? {};
      const statuses = asker.statuses.splice(0);
      const good = statuses.filter((status) => status < 300).length;
      tried.set(target, { inputs: inputs + 1, requests: requests + statuses.length, taken: taken + good });
    }
  }
  const sum = (name) => [...tried.values()].reduce((all, one) => all + one[name], 0);
  if (IS_LONG) console.table(Object.fromEntries(tried));
  test.diagnostic(`${sum('inputs')} inputs for ${tried.size} parsers; ${server.process.processorMs} ms of the server`);
  assert.deepEqual([...surprises], []);
  // Damages that nothing survives would try the first check alone.
  assert.ok(sum('taken') > sum('requests') / 5, `${sum('taken')} of ${sum('requests')} requests succeeded`);
});
