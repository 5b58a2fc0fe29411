import { AsyncLocalStorage } from 'node:async_hooks';

/** The intents that a request or task has begun: it answers for them until it is over. */
export class BegunIntents {
  /** Resolves when the request or task can store nothing more. */
  readonly finished: Promise<void>;
  readonly #ids = new Set<string>();
  #over = false;

  constructor(finished: Promise<void>) {
    this.finished = finished;
  }

  get ids(): Iterable<string> {
    return this.#ids;
  }

  /** From now on nobody takes care of what is still added. */
  end(): void {
    this.#over = true;
  }

  get over(): boolean {
    return this.#over;
  }

  add(id: string): void {
    this.#ids.add(id);
  }

  /** It was given up by the work itself, which has said how often it is to be undone. */
  delete(id: string): void {
    this.#ids.delete(id);
  }
}

const scope = new AsyncLocalStorage<BegunIntents>();

/** Runs work whose intents are noted in `begun`. */
export const notingIntents = <T>(begun: BegunIntents, work: () => T): T => scope.run(begun, work);

/** The work that answers for an intent recorded now; undefined outside of requests and tasks. */
export function currentIntents(): BegunIntents | undefined {
  const begun = scope.getStore();
  return begun?.over ? undefined : begun;
}
