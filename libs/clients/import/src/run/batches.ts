import { inParallel } from '@coffer/kernel';
import type { Step } from '../translate/found.ts';

/** As `inParallel`, but a step waits for all before it if it is of another kind, or `inTurn`. */
export async function inStepOrder<T extends { readonly step: Step }>(
  items: readonly T[],
  work: (item: T) => Promise<void>,
): Promise<void> {
  let from = 0;
  for (const [at, { step }] of items.entries()) {
    const next = items[at + 1]?.step;
    if (next?.what === step.what && !next.inTurn) continue;
    await inParallel(items.slice(from, at + 1), work);
    from = at + 1;
  }
}

/** Steps in one batch, which is also what a killed import has to check again. */
const BATCH_STEPS = 500;
/** Characters in the bodies of one batch. */
const BATCH_LENGTH = 16 * 1024 * 1024;

/** Collects items, so that only one batch of the source is in memory. */
export class Batches<T> {
  readonly #work: (items: readonly T[]) => Promise<void>;
  #items: T[] = [];
  #length = 0;

  constructor(work: (items: readonly T[]) => Promise<void>) {
    this.#work = work;
  }

  async add(item: T, { body }: Step): Promise<void> {
    this.#items.push(item);
    if (typeof body !== 'function') this.#length += JSON.stringify(body).length;
    if (this.#items.length >= BATCH_STEPS || this.#length >= BATCH_LENGTH) await this.flush();
  }

  async flush(): Promise<void> {
    const items = this.#items;
    [this.#items, this.#length] = [[], 0];
    if (items.length > 0) await this.#work(items);
  }
}
