/** Things of one kind, and why they do not come along. */
export interface Staying {
  readonly what: string;
  readonly count: number;
  readonly why: string;
}

/** What an import finds in one part of the source. */
export interface PartReport {
  readonly name: string;
  /** When it came along, in RFC 3339: it is left as it is here. */
  readonly cameAt?: string;
  /** How many things come along, by what they are. */
  readonly comes: Readonly<Record<string, number>>;
  readonly stays: readonly Staying[];
  /** What does not come along, and nobody will miss. */
  readonly unneeded: readonly Staying[];
}

/** Counts things by what they are and why they stay. */
export class Tally {
  readonly #counts = new Map<string, Staying>();

  add(what: string, why: string): void {
    const key = JSON.stringify([what, why]);
    this.#counts.set(key, { what, why, count: (this.#counts.get(key)?.count ?? 0) + 1 });
  }

  get all(): readonly Staying[] {
    return [...this.#counts.values()];
  }
}
