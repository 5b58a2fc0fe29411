/**
 * The model test of access control: see docs/internals/testing.md.
 *
 *   npm run test:access -- [--seeds=1000] [--seed=1] [--release=COMMIT]
 */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import { root } from '../harness/program.mjs';
import { withCaller } from './caller.mjs';
import { checkAgent } from './checks/agents.mjs';
import { checkConditions, checkDirect } from './checks/direct.mjs';
import { checkEdit } from './checks/edit.mjs';
import { checkProbe } from './checks/markers.mjs';
import { checkPredictions } from './checks/predictions.mjs';
import { checkSlice } from './checks/routes.mjs';
import { checkStorage } from './checks/storage.mjs';
import { checkUnusableValues } from './checks/templates.mjs';
import { checkUnrelatedRule } from './checks/unrelated.mjs';
import { checkWithdrawal } from './checks/withdrawal.mjs';
import { runControls } from './controls.mjs';
import { EXCEPTIONS } from './model/exceptions.mjs';
import { readOptions } from './options.mjs';
import { drawPlan } from './plan.mjs';
import { Report } from './report.mjs';
import { Site } from './site.mjs';

function checkExceptions(report) {
  const page = readFileSync(join(root, 'docs/security/threat-model.md'), 'utf8');
  const section = page.split(/^#+ /m).find((text) => text.startsWith('Indirect access\n')) ?? '';
  const got = [...section.matchAll(/^\| (.+?) +\|/gm)].slice(2).map(([, name]) => name);
  report.check(isDeepStrictEqual(got, Object.values(EXCEPTIONS)), 'the threat model lists other exceptions', { got });
}

/** @param {import('./plan.mjs').Scenario} scenario */
async function checkScenario(scenario) {
  await checkPredictions(scenario);
  const results = new Map();
  for (const request of scenario.direct) results.set(request, await checkDirect(scenario, request));
  for (const probe of scenario.probes) results.set(probe, await checkProbe(scenario, probe));

  await checkConditions(scenario);
  await checkSlice(scenario);
  await checkStorage(scenario);
  await checkUnusableValues(scenario, results);
  await checkEdit(scenario, results);
  await checkAgent(scenario);
  await checkUnrelatedRule(scenario);
  await checkWithdrawal(scenario);
}

const { seed: first, seeds: count, command } = await readOptions({ seed: 1, seeds: 1000 });
const seeds = Array.from({ length: count }, (_, at) => first + at);
const report = new Report();
const site = new Site();
checkExceptions(report);
try {
  await site.start(command);
  await site.startSync();
  await site.startRotations();
  const routes = await runControls(site, report, seeds);
  for (const seed of seeds) {
    const plan = { ...drawPlan(seed, routes), report };
    const run = () => withCaller(site, plan, checkScenario);
    await (plan.isAudited ? site.audited(run) : run()).catch((error) =>
      report.check(false, `a seed stopped: ${error.message}`, {
        scenario: { seed, traits: plan.traits },
        got: error.stack,
      }),
    );
    report.count('seeds');
  }
} finally {
  await site.stop();
}
report.finish();
