/** The simulation's table is whole, and its steps can be written down, read and shrunk. */
import assert from 'node:assert/strict';
import { it } from 'node:test';
import * as fc from 'fast-check';
import { PLUGINS } from '../../apps/server/dist/plugins.js';
import { CORE_PARTS } from '../../libs/parts/dist/core-parts.js';
import { Coverage, PAIRED, canMeet } from './coverage.mjs';
import { DISTURBANCES } from './disturbances/index.mjs';
import { ACTIONS, FEATURES } from './features/index.mjs';
import { Sequences, speedOf } from './sequences.mjs';
import { replayOf } from './simulation.mjs';
import { formatStep, parseStep, parseSteps, requireRealSteps } from './steps.mjs';

const words = (text) => text.trim().split(/\s+/);

/** A part or a plugin that is new must get an action, or a place here. */
const WITHOUT_ACTIONS = {
  'it stores no records': words(`
    accessReview approvers auditSearch auditVerify authorizer capabilities dependents evaluations explanations
    ownerChecks policyTrials policyUsage policyUses router`),
  'it needs another process': ['externalPlugins'],
  'the world has no model of its outside system': words(`
    secret/acme secret/aws secret/azure secret/consul secret/gcp secret/kubernetes secret/ldap secret/nomad
    secret/rabbitmq secret/spiffe secret/ssh secret/totp
    auth/aws auth/azure auth/cert auth/gcp auth/github auth/jwt auth/kerberos auth/kubernetes auth/ldap auth/oidc
    auth/okta auth/passkey auth/radius auth/spiffe
    audit/socket audit/syslog sync/aws-sm sync/azure-kv sync/gcp-sm`),
};

const sequences = new Sequences({ length: 200, isReal: false });
const sample = await fc.sample(sequences, { seed: 1, numRuns: 40 });

it('has an action for each part and plugin that stores records', () => {
  const all = [...CORE_PARTS.map(({ name }) => name), ...PLUGINS.map(({ kind, names }) => `${kind}/${names[0]}`)];
  const covered = FEATURES.flatMap(({ covers }) => covers);
  assert.deepEqual([...covered, ...Object.values(WITHOUT_ACTIONS).flat()].sort(), all.sort());
  for (const { name, actions } of FEATURES) assert.notDeepEqual(actions, {}, name);
});

it('draws every action, and reads each step as it was printed', async () => {
  const steps = sample.flat();
  const drawn = new Set(steps.map(({ name }) => name));
  assert.deepEqual([...new Set(Object.keys(ACTIONS)).difference(drawn)], []);
  assert.deepEqual(parseSteps(steps.map(formatStep).join('\n')), steps);
});

/** @returns {string[]} the features that the disturbance of a step meets, each with the disturbance */
function pairsAt(steps, index) {
  const { name, during, lasts = 0 } = steps[index];
  const pairsWith = (disturbance, some) => some.map((step) => `${ACTIONS[step.name]?.feature} ${disturbance}`);
  if (during) return pairsWith(during, steps.slice(index, index + 1 + (DISTURBANCES[during].around ? +lasts : 0)));
  if (!Object.hasOwn(DISTURBANCES, name)) return [];
  // The slow ones are events, which meet what has acted before them.
  return pairsWith(name, speedOf(name) === 'slow' ? steps.slice(0, index) : steps.slice(index + 1, index + 2));
}

it('draws every pair of feature and disturbance that can occur', async () => {
  const possible = FEATURES.flatMap((feature) =>
    PAIRED.filter((name) => canMeet(feature, name)).map((name) => `${feature.name} ${name}`),
  );
  const missing = new Set(possible);
  // Any change of the tables gives other sequences, and the rarest pairs take several hundred.
  for (let seed = 2; missing.size > 0 && seed < 50; seed++)
    for (const steps of await fc.sample(sequences, { seed, numRuns: 100 }))
      for (const pair of steps.keys().flatMap((index) => pairsAt(steps, index))) missing.delete(pair);
  assert.deepEqual([...missing], []);
});

it('keeps the later steps in a replay on which the set-up depends', () => {
  const steps = parseSteps('work user=ann; export; encrypt; encrypt; export namespace=red; step-down; export');
  assert.deepEqual(replayOf(steps, 1), parseSteps('work user=ann; encrypt; export namespace=red; step-down'));
});

it('reports an action that is always rejected', () => {
  const coverage = new Coverage();
  coverage.acted('encrypt', undefined, []);
  for (let count = 0; count < 100; count++)
    for (const name of ['encrypt', 'export']) coverage.acted(name, 'rejected', []);
  assert.deepEqual(coverage.futileActions, ['export']);
});

it('draws the same sequence for a seed', async () => {
  const draw = (seed) => fc.sample(sequences, { seed, numRuns: 1 });
  assert.deepEqual(await draw(7), await draw(7));
  assert.notDeepEqual(await draw(7), await draw(8));
});

it('shrinks a sequence to the two steps that fail it, in few runs', async () => {
  let runs = 0;
  let shortest;
  const property = fc.property(sequences, (steps) => {
    runs++;
    const names = steps.map(({ name }) => name);
    const last = names.indexOf('work', names.indexOf('wait'));
    if (!names.includes('wait') || last === -1) return true;
    shortest = steps.slice(0, last + 1);
    sequences.failedWith(steps, shortest);
    return false;
  });
  await fc.assert(property, { seed: 3, numRuns: 1, noDefaultPlugins: true });
  assert.deepEqual(
    shortest.map(({ name }) => name),
    ['wait', 'work'],
  );
  assert.ok(runs < 50, `${runs} runs`);
});

for (const [line, message] of [
  ['fly', /no step is named "fly"/],
  ['constructor', /no step is named "constructor"/],
  ['copy', /no step is named "copy"/],
  ['log-in', /user: expected one of ann, bob, cat/],
  ['log-in user=eve', /user: expected one of/],
  ['log-in user=ann color=red', /unknown argument "color"/],
  ['log-in user=ann during=disaster', /during: expected one of/],
  ['log-in user=ann during=restore', /restore begins only within rotate-root/],
  ['kill-all during=copy', /nothing begins within kill-all/],
  ['settle during=kill-all', /nothing begins within settle/],
  ['export at=turn-1', /at needs during/],
])
  it(`rejects the step "${line}"`, () => assert.throws(() => parseStep(line), message));

for (const line of ['jump-clock', 'wait time=1d', 'rotate-root during=fill-disk'])
  it(`rejects the step "${line}" in a real run`, () =>
    assert.throws(() => requireRealSteps([parseStep(line)]), /needs the simulated world/));
