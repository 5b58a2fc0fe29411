/** One sequence of the simulation with the shipped program and PostgreSQL, in the place of their models. */
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { Coverage } from './coverage.mjs';
import { simulate } from './simulation.mjs';
import { formatStep, parseSteps } from './steps.mjs';

const STEPS = parseSteps(`
  work user=ann
  work user=bob
  rotate-role role=pair
  rotate-api-key during=kill-all at=call-1
  revoke-lease which=oldest sync=true
  save-snapshot
  remove-member user=ann role=all
  revoke-token user=bob which=newest client=cli
  restore
  work user=bob
  cut-link lasts=8
  revoke-token user=bob which=newest client=api
  delete-user user=cat
  rotate-root
  rotate-role role=single
  get-credentials user=ann role=app
  disaster lost-site=returns
  work user=cat
  failback`);

it('keeps its invariants through a kill, a restore, a disaster and a failback', { timeout: 600_000 }, async () => {
  const coverage = new Coverage();
  const { error, replay, folders } = await simulate(STEPS, { seed: 1, coverage, isReal: true, keepsLogs: true });
  if (error) {
    const command = `npm run test:simulation -- --real --steps='${replay.map(formatStep).join('; ')}'`;
    throw new Error(`${error.message}\nlogs: ${folders.join(' ')}\n${command}`, { cause: error });
  }
  const idle = STEPS.filter(({ name }) => coverage.unreachedActions.includes(name));
  assert.deepEqual(idle, [], 'each action has succeeded');
});
