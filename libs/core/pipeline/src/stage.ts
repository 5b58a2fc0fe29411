import type { Clock, Log, MaybePromise } from '@coffer/kernel';
import type { Meter } from '@coffer/core-api';
import { RequestError } from '@coffer/sdk';
import type { CoreServices, NodeStatus } from './node-status.ts';
import type { Run } from './run.ts';
import type { Step } from './step.ts';

/** What stages may look at beside the request. */
export interface StageContext {
  readonly node: NodeStatus;
  readonly clock: Clock;
  readonly log: Log;
  readonly meter?: Meter;
}

/** One stage of a request's way. */
export interface Stage {
  /** As docs/lifecycle.md names it. */
  readonly name: string;
  readonly run: (run: Run, context: StageContext) => MaybePromise<Step | void>;
  /** The metric that tells how long it takes. */
  readonly timedAs?: 'core.fetch_acl_and_token' | 'core.check_token';
  /** It has much code: the requests of a wave (`Waves`) wait for each other before it. */
  readonly isLarge?: true;
  /** What is done when this stage fails. @returns what the client is told */
  readonly failed?: (run: Run, error: unknown, context: StageContext) => Promise<unknown>;
}

/** For stages behind the one that answers for sealed nodes: there are services. */
export function unsealed<T, A extends readonly unknown[]>(
  stage: (run: Run, services: CoreServices, ...more: A) => T,
): (run: Run, ...more: A) => T {
  return (run, ...more) => {
    if (!run.services) throw new RequestError('sealed');
    return stage(run, run.services, ...more);
  };
}
