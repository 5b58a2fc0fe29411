import type { MaybePromise } from '@coffer/kernel';
import { RequestError } from '@coffer/sdk';
import type { ListenerOpening, Request } from '@coffer/sdk';
import type { CallerRun } from '../run.ts';
import { limitUnauthenticatedBody } from './unauthenticated-body.ts';

/** Whether the listener that took a request opens a path to clients without a token. */
export function isOpened(opening: ListenerOpening | undefined, { connection }: Request): boolean {
  return opening !== undefined && connection.opens?.includes(opening) === true;
}

/**
 * Asks who the client is, or what it may, as `stage` does; but not on a path that its listener opens: there a client
 * whose token may not go is served like one without a token. (An old token in the environment must not keep a key
 * holder away.)
 *
 * @throws RequestError as `stage`; `too-large`
 */
export function unlessOpened(run: CallerRun, stage: Stage): MaybePromise<void> {
  return isOpened(run.path?.enabledByListener, run.request) ? withOptionalToken(run, stage) : stage(run);
}

type Stage = (run: CallerRun) => MaybePromise<void>;

async function withOptionalToken(run: CallerRun, stage: Stage): Promise<void> {
  if (run.request.token === undefined) return;
  try {
    await stage(run);
  } catch (error) {
    if (!(error instanceof RequestError)) throw error;
    limitUnauthenticatedBody(run.request);
    run.token = run.principal = run.decision = undefined;
  }
}
