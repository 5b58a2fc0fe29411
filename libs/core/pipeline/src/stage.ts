import type { Clock, Log } from '@coffer/kernel';
import type { Meter } from '@coffer/core-api';
import type { NodeStatus, PerformanceSecondary } from './node-status.ts';
import type { Outcome } from './outcome.ts';

/** What stages may look at beside the request. */
export interface StageContext {
  readonly node: NodeStatus;
  readonly clock: Clock;
  readonly log: Log;
  readonly meter?: Meter;
}

/** The active node has to serve the request. */
export interface Forward {
  readonly kind: 'forward';
  /** For the log, where no active node is found. */
  readonly reason: string;
  /** Set if that node is the primary's, and this one leads a performance secondary. */
  readonly toPrimary?: PerformanceSecondary;
}

export const forward = (reason: string): Forward => ({ kind: 'forward', reason });

/** A stage threw an error. */
export interface Failure {
  readonly kind: 'failure';
  readonly error: unknown;
  /** No valid token was found for the request until then, whatever it brought along. */
  readonly isUnauthenticated?: boolean;
}

/** How a request ended that has no response yet. */
export type Unanswered = Forward | Failure;

/** How a request's passage through the stages ended. */
export type Passage = Outcome | Unanswered;

export const isOutcome = (passage: Passage): passage is Outcome =>
  passage.kind !== 'forward' && passage.kind !== 'failure';
