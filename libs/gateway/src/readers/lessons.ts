import { BoundedCache } from '@coffer/kernel';
import type { KeptAnswer, Question } from '@coffer/core-pipeline';
import { partsOf } from '../answer-text.ts';
import type { FreeLesson, Lesson } from './messages.ts';

/** An answer that a reader thread knows, and what it answers. */
export interface Taught {
  readonly question: Question;
  readonly kept: KeptAnswer;
  /** See `GivenAgain`. */
  readonly isFree: boolean;
}

/** They stay here when the pipeline has dropped them. A thread has room for about as many. */
const TAUGHT_BYTES_MAX = 16 * 1024 * 1024;

/** What a thread was taught and asks for, by number. */
export class Lessons {
  readonly #taught = new BoundedCache<number, Taught>(TAUGHT_BYTES_MAX, ({ kept }) => kept.bytes);
  #last = 0;

  get(number: number): Taught | undefined {
    return this.#taught.get(number);
  }

  /**
   * @param text the whole answer, as it was sent
   * @param listener by its number
   * @returns the number of the answer
   */
  add(taught: Taught, text: string, listener: number): readonly [number, Lesson] {
    const free = freeLesson(taught, listener);
    this.#last += 1;
    if (!free) this.#taught.set(this.#last, taught);
    return [this.#last, { question: taught.question.text, parts: partsOf(text, taught.kept), free }];
  }

  clear(): void {
    this.#taught.clear();
  }
}

function freeLesson({ question, kept, isFree }: Taught, listener: number): FreeLesson | undefined {
  const mount = isFree ? kept.run.route?.mount.entry.accessor : undefined;
  return mount === undefined ? undefined : { basis: kept.basis, peer: question.peer, listener, mount };
}
