import { spawnSync } from 'node:child_process';
import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';
import { systemClock } from '@coffer/kernel';
import { setLaterOptions } from './later-options.ts';

const hasCollector = (): boolean => runInNewContext('typeof gc === "function"') as boolean;

describe('options of V8 that the start does without', () => {
  // Other specs of this process may have set it.
  beforeEach(() => setFlagsFromString('--no-expose-gc'));
  afterEach(() => setFlagsFromString('--no-expose-gc'));

  it('are set some time after it', () => {
    const waiting: (() => void)[] = [];
    const clock = {
      ...systemClock,
      after: (_delayMs: number, run: () => void) => (waiting.push(run), () => undefined),
    };
    process.env.COFFER_LATER_OPTIONS = ' --expose-gc --heap-growing-percent=0';
    setLaterOptions(clock);
    expect(hasCollector()).toBe(false);
    waiting.forEach((run) => run());
    expect(hasCollector()).toBe(true);
  });
});

// V8 goes on after an unknown flag that is set at run time, but Node does not start with one.
it('uses only flags that V8 knows', () => {
  const flags = [
    '--clear-free-memory',
    '--expose-gc',
    '--external-memory-accounted-in-global-limit',
    '--heap-growing-percent=30',
    '--initial-old-space-size=80',
    '--max-semi-space-size=8',
    '--no-allocation-site-pretenuring',
  ];
  const { status, stderr } = spawnSync(process.execPath, [...flags, '--eval', ''], { encoding: 'utf8' });
  expect({ status, stderr }).toEqual({ status: 0, stderr: '' });
});
