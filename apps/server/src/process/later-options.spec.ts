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
