import { Waves } from '@coffer/kernel';
import type { Run } from './run.ts';
import { runStages } from './run-stages.ts';
import type { Stage, StageContext } from './stage.ts';
import { forward } from './step.ts';
import type { Step } from './step.ts';

const answer: Step = { kind: 'answered', response: undefined, warnings: [], mountType: 'kv' };

/** Takes a request through stages that do what is given, each under its number. */
function pass(...stages: readonly (Stage['run'] | Omit<Stage, 'name'>)[]) {
  const seen: number[] = [];
  const noted = stages.map((stage, index): Stage => {
    const { run, ...more } = typeof stage === 'function' ? { run: stage } : stage;
    return {
      ...more,
      name: String(index),
      run: (...args) => {
        seen.push(index);
        return run(...args);
      },
    };
  });
  return { passage: runStages(noted, {} as Run, {} as StageContext), seen };
}

describe('the way through the stages', () => {
  it('ends with the first that answers, and takes no promise where no stage gives one', () => {
    const { passage, seen } = pass(
      () => undefined,
      () => answer,
      () => undefined,
    );
    expect(passage).toBe(answer);
    expect(seen).toEqual([0, 1]);
  });

  it('has the requests of a wave wait for each other before large stages, and no other request', async () => {
    const seen: string[] = [];
    const begin = (who: string) => {
      const note = (stage: string) => () => void seen.push(`${who} ${stage}`);
      return pass(note('first'), { run: note('large'), isLarge: true }, note('small'), () => answer).passage;
    };
    expect(begin('alone')).toBe(answer);
    seen.length = 0;
    const waves = new Waves();
    const passages = ['a', 'b'].map((who) => new Promise((resolve) => waves.join('', () => resolve(begin(who)))));
    expect(await Promise.all(passages)).toEqual([answer, answer]);
    expect(seen).toEqual(['a first', 'b first', 'a large', 'a small', 'b large', 'b small']);
    // Until the wave is over.
    await new Promise(setImmediate);
  });

  it('goes on when a stage has done its work', async () => {
    const { passage, seen } = pass(
      () => Promise.resolve(),
      () => Promise.resolve(forward('it writes')),
      () => answer,
    );
    expect(await passage).toEqual({ kind: 'forward', reason: 'it writes' });
    expect(seen).toEqual([0, 1]);
  });

  it.each([
    [
      'throws',
      (): never => {
        throw new Error('first');
      },
    ],
    ['rejects', () => Promise.reject(new Error('first'))],
  ])('ends with a stage that %s, and with what that one says of it', async (_, run) => {
    expect(await pass(run, () => answer).passage).toEqual({
      kind: 'failure',
      error: new Error('first'),
      isOfStranger: true,
    });
    const told = await pass({ run, failed: () => Promise.resolve('second') }, () => answer).passage;
    expect(told).toEqual({ kind: 'failure', error: 'second', isOfStranger: true });
    const worse = await pass({ run, failed: () => Promise.reject(new Error('third')) }).passage;
    expect(worse).toEqual({ kind: 'failure', error: new Error('third'), isOfStranger: true });
  });
});
