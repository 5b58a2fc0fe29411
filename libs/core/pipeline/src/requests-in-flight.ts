import type { Request } from '@coffer/sdk';

/** One request that is not answered yet. */
export class InFlight {
  /** When it came, in milliseconds since 1970. */
  readonly sinceMs: number;
  /** In the list, which alone changes it. */
  place: number;
  readonly #request: Request | (() => Request);

  constructor(request: Request | (() => Request), sinceMs: number, place: number) {
    this.#request = request;
    this.sinceMs = sinceMs;
    this.place = place;
  }

  get request(): Request {
    return typeof this.#request === 'function' ? this.#request() : this.#request;
  }
}

/**
 * The requests that are not answered yet, those of other nodes included. The pipeline keeps it; `sys/in-flight-req`,
 * metrics and the end of a server look at it.
 *
 * It is no `Map`. A map that is often changed moves to new tables, and V8 keeps the earlier ones until it collects the
 * whole heap: with them each request would stay, and its body.
 */
export class RequestsInFlight {
  readonly #list: InFlight[] = [];

  /** In no order. */
  get all(): readonly InFlight[] {
    return this.#list;
  }

  get size(): number {
    return this.#list.length;
  }

  /** @param request a function where it is made only for who looks */
  add(request: Request | (() => Request), sinceMs: number): InFlight {
    const added = new InFlight(request, sinceMs, this.#list.length);
    this.#list.push(added);
    return added;
  }

  /** Does nothing where it is gone already. */
  remove(answered: InFlight): void {
    if (this.#list[answered.place] !== answered) return;
    const last = this.#list.pop();
    if (!last || last === answered) return;
    last.place = answered.place;
    this.#list[last.place] = last;
  }
}
