import { StorageError } from './backend.ts';
import type { WriteBatch, WriteResult } from './backend.ts';
import { InmemBackend } from './inmem/inmem-backend.ts';
import type { ParsingBackend } from './running-transaction.ts';

export const ACTIVE = { state: () => ({ role: 'active', epoch: 1, sinceMs: 0 }) as const };

export const bytes = (value: string | number): Uint8Array => new TextEncoder().encode(String(value));
export const text = (value: Uint8Array | undefined): string => new TextDecoder().decode(value);
export const turns = async (count: number): Promise<void> => {
  for (let turn = 0; turn < count; turn++) await new Promise((resolve) => setImmediate(resolve));
};

/** Chance with a seed (mulberry32). */
export function seeded(seed: number): (below: number) => number {
  let state = seed;
  return (below) => {
    state = (state + 0x6d2b79f5) | 0;
    let mixed = Math.imul(state ^ (state >>> 15), 1 | state);
    mixed = (mixed + Math.imul(mixed ^ (mixed >>> 7), 61 | mixed)) ^ mixed;
    return ((mixed ^ (mixed >>> 14)) >>> 0) % below;
  };
}

export class Store extends InmemBackend implements ParsingBackend {
  getParsed<T>(key: string, parse: (value: Uint8Array) => T): T | undefined {
    const value = this.get(key);
    return value && parse(value);
  }
}

/** As over a log: batches queue up and take effect later, in order; reads answer now or later; writes fail at times. */
export class SlowStore extends Store {
  readonly applied: WriteBatch[] = [];
  readonly #queue: (() => Promise<void>)[] = [];
  readonly #chance: (below: number) => number;
  readonly #failEvery: number;
  #pumping = false;

  constructor(chance: (below: number) => number, failEvery = Number.POSITIVE_INFINITY) {
    super();
    this.#chance = chance;
    this.#failEvery = failEvery;
  }

  override get(key: string): Uint8Array | undefined {
    return this.#maybeLater(() => super.get(key));
  }

  override keys(range: { readonly from: string; readonly to: string; readonly limit?: number }): string[] {
    return this.#maybeLater(() => super.keys(range));
  }

  #maybeLater<T>(read: () => T): T {
    if (this.#chance(2) === 0) return read();
    // What is extended answers at once; what it stands for does not.
    return turns(this.#chance(3)).then(read) as never;
  }

  override write(batch: WriteBatch): Promise<WriteResult> {
    const { promise, resolve, reject } = Promise.withResolvers<WriteResult>();
    this.#queue.push(async () => {
      await turns(this.#chance(3));
      if (this.#chance(1000) < 1000 / this.#failEvery) {
        reject(new StorageError('disk', 'full'));
        return;
      }
      this.applied.push(batch);
      const result = await super.write(batch);
      await turns(this.#chance(2));
      resolve(result);
    });
    void this.#pump();
    return promise;
  }

  async #pump(): Promise<void> {
    if (this.#pumping) return;
    this.#pumping = true;
    for (let next = this.#queue.shift(); next; next = this.#queue.shift()) await next();
    this.#pumping = false;
  }
}
