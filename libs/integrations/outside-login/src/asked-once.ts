import { isDeepStrictEqual } from 'node:util';
import type { Request } from '@coffer/sdk';

interface Asked<T> {
  readonly about: unknown;
  readonly answer: Promise<T>;
}

/** Asks a server once for a request, however often its handler runs: servers count failures, and lock out. */
export class AskedOnce<T> {
  readonly #asked = new WeakMap<Request, Asked<T>>();

  /** @param about what the question depends on: if it is another one by now, the server is asked again */
  ask(request: Request, about: unknown, question: () => Promise<T>): Promise<T> {
    const before = this.#asked.get(request);
    if (before && isDeepStrictEqual(before.about, about)) return before.answer;
    const answer = question();
    this.#asked.set(request, { about, answer });
    return answer;
  }
}
