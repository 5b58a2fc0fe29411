import { RequestError } from '@coffer/sdk';
import type { Request } from '@coffer/sdk';
import { ForwardFailure } from './forward-failure.ts';
import type { ForwardSlots } from './forward-slots.ts';
import type { Unanswered } from './stage.ts';

/** Whether a request that got no answer may be sent again: the active node would know it. */
export const isUnanswered = (error: unknown): boolean => error instanceof ForwardFailure && error.kind === 'unanswered';

/** A request on its way to whichever node leads, sent again where its answer was lost. */
export class Sending {
  readonly #slots: ForwardSlots | undefined;
  #request: Request;
  /** Why nobody knows whether it took effect. */
  #doubt: unknown;
  /** A node may still be serving it. */
  #isOut = false;
  /** Active nodes that gave no answer. */
  readonly #silent = new Set<string | undefined>();

  /** @param slots undefined for what can be sent only once */
  constructor(request: Request, slots: ForwardSlots | undefined, siteId?: string) {
    const slot = slots?.take(siteId);
    this.#slots = slots;
    this.#request = slot ? { ...request, slot } : request;
  }

  get request(): Request {
    return this.#request;
  }

  /**
   * Whether two active nodes were lost while they had the request. It may be what stopped them: a third one would leave
   * no majority.
   */
  get isSuspect(): boolean {
    return this.#silent.size > 1;
  }

  /** @param leader the node that gets it @throws what `forward` throws */
  async send<T>(leader: string | undefined, forward: (request: Request) => Promise<T>): Promise<T> {
    try {
      const answer = await forward(this.#request);
      this.#isOut = false;
      return answer;
    } catch (error) {
      if (mayBeServed(error)) this.#isOut = true;
      const { slot } = this.#request;
      if (slot && isUnanswered(error)) {
        this.#doubt = error;
        this.#silent.add(leader);
        this.#request = { ...this.#request, slot: { ...slot, again: true } };
      }
      throw error;
    }
  }

  /**
   * What the client is told where the request came to no answer: that nothing was done only if that is sure.
   *
   * @param leads whether this node judged the request itself, as the active one
   */
  lastWord(passage: Unanswered, leads: boolean): Unanswered {
    const isJudged = leads && passage.kind === 'failure' && passage.error instanceof RequestError;
    return this.#doubt === undefined || isJudged ? passage : { kind: 'failure', error: this.#doubt };
  }

  end(): void {
    const { slot } = this.#request;
    if (slot) this.#slots?.give(slot, !this.#isOut);
  }
}

function mayBeServed(error: unknown): boolean {
  if (error instanceof ForwardFailure) return error.kind === 'interrupted' || error.kind === 'unanswered';
  return !(error instanceof RequestError);
}
