import { assert, isInWave, isPromise } from '@coffer/kernel';
import type { MaybePromise } from '@coffer/kernel';
import { timed } from '@coffer/core-api';
import { confirmedFailure } from './assumed-lead.ts';
import type { Outcome } from './outcome.ts';
import type { Run } from './run.ts';
import type { Stage, StageContext } from './stage.ts';
import type { Forward, Step } from './step.ts';

/** A stage failed, and the request was not answered. */
export interface Failure {
  readonly kind: 'failure';
  readonly error: unknown;
  /** No good token was found for it until then, whatever it brought along. */
  readonly isOfStranger?: true;
}

/** What became of a request on its way through the stages. */
export type Passage = Outcome | Forward | Failure;

/** That of a request that no stage answered. */
export type Unanswered = Exclude<Passage, Outcome>;

/**
 * Takes a request through the stages, until one of them answers or says that another node does. Never throws, and gives
 * no promise where no stage does.
 *
 * @param first index of the stage to begin with
 */
export function runStages(stages: readonly Stage[], run: Run, context: StageContext, first = 0): MaybePromise<Passage> {
  for (let index = first; ; index++) {
    const stage = stages[index];
    assert(stage !== undefined, 'the last stage answers');
    if (stage.isLarge && index > first && isInWave())
      return Promise.resolve().then(() => runStages(stages, run, context, index));
    let step: MaybePromise<Step | void>;
    try {
      step = stage.timedAs ? timed(context, stage.timedAs, () => stage.run(run, context)) : stage.run(run, context);
    } catch (error) {
      return failed(stage, run, error, context);
    }
    if (isPromise(step)) {
      return step.then(
        (done) => (done ? leaving(done, run) : runStages(stages, run, context, index + 1)),
        (error: unknown) => failed(stage, run, error, context),
      );
    }
    if (step) return leaving(step, run);
  }
}

/** A stage that answers has to confirm the lead first, if that was assumed: one that forgets it tells nothing. */
function leaving(step: NonNullable<Step>, { assumedLead }: Run): Passage {
  if (!assumedLead || step.kind === 'forward') return step;
  return { kind: 'failure', error: new Error('a stage answered by a state that was not confirmed') };
}

function failed(stage: Stage, run: Run, error: unknown, context: StageContext): MaybePromise<Failure> {
  if (run.assumedLead) return confirmedFailure(run, error).then((told) => failed(stage, run, told, context));
  const failure = (told: unknown): Failure => ({
    kind: 'failure',
    error: told,
    ...(!run.token && { isOfStranger: true }),
  });
  if (!stage.failed) return failure(error);
  return stage.failed(run, error, context).then(failure, failure);
}
