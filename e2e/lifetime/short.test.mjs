/** One sequence of the lifetime test, with the events that have lost data or access control where they met. */
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { noMounts } from '../harness/own-logs.mjs';
import { runLifetime } from './lifetime.mjs';
import { describeStep, planOf } from './plan.mjs';
import { Violation } from './violation.mjs';

const SEED = 2;
const EVENTS = [
  'drill',
  'aborted-switchover:cut-before',
  'disaster:sudden',
  'failback:stay',
  'restore:primary',
  'namespace-lock',
  'incident-response',
];

it(
  'keeps what two sites have acknowledged through operator events',
  { skip: noMounts, timeout: 1_700_000 },
  async () => {
    const failure = await runLifetime(planOf(SEED, EVENTS));
    if (!failure) return;
    const { error, steps, folder } = failure;
    const message = `${error.message}
steps: ${steps.map(describeStep).join(', ')}
logs: ${folder}
to repeat and shorten it: npm run test:lifetime -- --seed=${SEED} --events=${EVENTS.join()}`;
    assert.ok(!(error instanceof Violation), message);
    throw new Error(message, { cause: error });
  },
);
