import type { BodyStream } from '@coffer/sdk';
import type { CoreServices } from '../node-status.ts';
import type { Run } from '../run.ts';
import { reauthorize } from './reauthorize.ts';

/**
 * A body that comes in while it is read, for as long as its client likes. Who sends it is judged again at its end,
 * before anything is done with the whole of it: the token may have been revoked since.
 */
export function judgedAtItsEnd(run: Run, services: CoreServices, body: BodyStream): BodyStream {
  return {
    get begun() {
      return body.begun;
    },
    async *[Symbol.asyncIterator]() {
      yield* body;
      if (run.decision) await reauthorize(run, services);
    },
  };
}
