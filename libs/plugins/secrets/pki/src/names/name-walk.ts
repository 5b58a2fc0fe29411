import type { ReadableView } from '@coffer/sdk';

/** Records of one kind. */
export interface Stretch {
  /** Ends with `/`. */
  readonly prefix: string;
  /** The first name that is left out, if any. */
  readonly before?: string;
}

/** One listing has this many names at most. */
export const LISTED_AT_ONCE = 1000;

/**
 * Lists names for long work, outside of its transactions: those would begin again for each record that a request puts
 * among the names. So a name may have no record any more, and a new record may be missed.
 */
export class NameWalk {
  readonly #view: ReadableView;
  readonly #ahead = new Map<string, { readonly after: string; readonly names: readonly string[] }>();

  constructor(view: ReadableView) {
    this.#view = view;
  }

  /** The next `LISTED_AT_ONCE` names as they are now, with their folders. @param after '' for the first ones */
  async many({ prefix, before }: Stretch, after: string): Promise<readonly string[]> {
    // The character behind `/` ends the range.
    const to = before === undefined ? `${prefix.slice(0, -1)}0` : prefix + before;
    const keys = await this.#view.keys({ from: `${prefix}${after}\0`, to, limit: LISTED_AT_ONCE });
    return keys.map((key) => key.slice(prefix.length));
  }

  /** The same in small parts. It lists ahead: behind a write, each listing costs Raft's store a sync of the disk. */
  async few(stretch: Stretch, after: string, limit: number): Promise<readonly string[]> {
    const id = stretch.prefix + (stretch.before ?? '');
    const known = this.#ahead.get(id);
    if (known) {
      const from = known.names.indexOf(after) + 1;
      const hasEnough = from + limit <= known.names.length || known.names.length < LISTED_AT_ONCE;
      if ((from > 0 || after === known.after) && hasEnough) return known.names.slice(from, from + limit);
    }
    const names = await this.many(stretch, after);
    this.#ahead.set(id, { after, names });
    return names.slice(0, limit);
  }
}
