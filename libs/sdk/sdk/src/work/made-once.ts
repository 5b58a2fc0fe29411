import type { Clock } from '@coffer/kernel';
import { RequestError } from '../errors.ts';
import type { Request } from '../request.ts';

interface Making {
  readonly requestId: string;
  readonly isOver: Promise<void>;
  readonly committed: () => void;
}

/** From the effect to its commit, in milliseconds. After that others no longer wait for it. */
const COMMIT_MS_MAX = 2000;

/** What requests are making that others wait for, by its key. */
export class MadeOnce {
  readonly #clock: Clock;
  readonly #making = new Map<string, Making>();

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /**
   * Ends when another request has made it, or has failed for a reason of its own. Undefined where there is none: then
   * `begin` follows at once, before anything else is waited for.
   *
   * @throws RequestError what the other one was told, where it holds for all
   */
  other(key: string, request: Pick<Request, 'id'>): Promise<void> | undefined {
    const making = this.#making.get(key);
    return making?.requestId === request.id ? undefined : making?.isOver;
  }

  /** @returns to be called when it was committed: others see it then */
  begin(key: string, { id: requestId, signal }: Pick<Request, 'id' | 'signal'>, made: Promise<unknown>): () => void {
    const begun = this.#making.get(key);
    if (begun) return begun.committed;
    const { promise: commit, resolve: committed } = Promise.withResolvers<void>();
    const wait = async (): Promise<void> => {
      try {
        await made;
        const cancel = this.#clock.after(COMMIT_MS_MAX, committed);
        await commit;
        cancel();
      } catch (error) {
        if (error instanceof RequestError && !signal.aborted) throw error;
      } finally {
        this.#making.delete(key);
      }
    };
    const isOver = wait();
    // Perhaps nobody waits.
    isOver.catch(() => undefined);
    this.#making.set(key, { requestId, isOver, committed });
    return committed;
  }
}
