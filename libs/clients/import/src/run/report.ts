/** Things of one kind, and why they do not come along. */
export interface Staying {
  readonly what: string;
  readonly count: number;
  /** The cause and its consequence. */
  readonly why: string;
  readonly remedy?: string;
}

/** An object that was changed in Coffer, and that the import would overwrite or delete. */
export interface Conflict {
  /** Its API path, as far as it has one. */
  readonly object: string;
  readonly reason: string;
}

/** What an import finds in one part of the source. */
export interface PartReport {
  readonly name: string;
  /** When it was last imported without rejections, in RFC 3339. */
  readonly cameAt?: string;
  /** The journal lacks its objects (see `isUntracked`), so changes in the source are not applied. */
  readonly skipped?: true;
  /** How many objects the import writes and removes. Left out if there are none. */
  readonly changes?: { readonly create: number; readonly update: number; readonly delete: number };
  /** With any, the import is refused. */
  readonly conflicts?: readonly Conflict[];
  /** How many things come along, by what they are. */
  readonly comes: Readonly<Record<string, number>>;
  readonly stays: readonly Staying[];
  /** How many of `stays` the import is known to reject or hold back. */
  readonly rejected?: number;
  /** What does not come along, and nobody will miss. */
  readonly unneeded: readonly Staying[];
}

/** Counts things by what they are and why they stay. */
export class Tally {
  readonly #counts = new Map<string, Staying>();

  add(what: string, why: string, remedy?: string, count = 1): void {
    const key = JSON.stringify([what, why, remedy]);
    const before = this.#counts.get(key)?.count ?? 0;
    this.#counts.set(key, { what, why, ...(remedy !== undefined && { remedy }), count: before + count });
  }

  get all(): readonly Staying[] {
    return [...this.#counts.values()];
  }
}
