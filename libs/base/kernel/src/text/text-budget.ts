/**
 * Keeps a short template from working, or from making texts, without end: that would stop the whole process. One is for
 * all texts that a request has made together.
 */
export class TextBudget {
  readonly #max: number;
  readonly #fault: (reason: string) => Error;
  #left: number;

  /**
   * @param max characters of all texts together that a template has to do with; a turn of a loop counts as one
   * @param fault the error that says so to who wrote the template
   */
  constructor(max: number, fault: (reason: string) => Error) {
    this.#max = max;
    this.#left = max;
    this.#fault = fault;
  }

  /** @returns false when it is used up, from then on */
  take(characters: number): boolean {
    this.#left = this.#left < characters ? -1 : this.#left - characters;
    return this.#left >= 0;
  }

  /** @throws the error that it was made with, when it is used up */
  spend(characters: number): void {
    if (!this.take(characters))
      throw this.#fault(`expected at most ${String(this.#max)} characters of output, over all steps`);
  }
}
