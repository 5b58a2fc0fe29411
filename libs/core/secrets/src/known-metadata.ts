import { loopShare } from '@coffer/kernel';
import type { CancelTimer, Clock } from '@coffer/kernel';
import { keyPages } from '@coffer/core-records';
import type { LiveMount } from '@coffer/core-api';
import type { SecretTree, WholeSecret } from '@coffer/sdk';
import type { AppliedBatch } from '@coffer/storage';

type Texts = NonNullable<WholeSecret['customMetadata']>;

/** Keys that are read at a time. */
const PAGE = 1000;
/** What is remembered of all mounts together, in letters, and what each secret costs beside its texts. */
const LETTERS_MAX = 48 << 20;
const SECRET_LETTERS = 150;
/** What no search has asked for that long is forgotten, in milliseconds. */
const UNUSED_MS = 10 * 60_000;

interface Known {
  readonly prefix: string;
  /** By the names of secrets that have any. */
  readonly texts: Map<string, Texts>;
  /** That the texts take. */
  letters: number;
  /** Names whose metadata may have changed. */
  readonly changed: Set<string>;
  /** Resolves to whether all fit. */
  reading?: Promise<boolean>;
}

/**
 * Remembers the custom metadata of the mounts in which somebody looks for it: to decrypt all records of a large mount
 * takes seconds. Each later search reads what has changed since.
 */
export class KnownMetadata {
  readonly #clock: Clock;
  /** By accessor. */
  readonly #mounts = new Map<string, Known>();
  #forget: CancelTimer | undefined;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  applied({ keys, everything }: AppliedBatch): void {
    if (this.#mounts.size === 0) return;
    if (everything) this.clear();
    for (const { prefix, changed } of this.#mounts.values())
      for (const key of keys) if (key.startsWith(prefix)) changed.add(key.slice(prefix.length));
  }

  clear(): void {
    this.#forget?.();
    this.#forget = undefined;
    this.#mounts.clear();
  }

  /** @returns how to get the texts of a secret of the mount; undefined where they are too many to remember */
  async of(mount: LiveMount, tree: SecretTree): Promise<((name: string) => Texts | undefined) | undefined> {
    this.#forget?.();
    this.#forget = this.#clock.after(UNUSED_MS, () => this.clear());
    const { accessor } = mount.entry;
    const prefix = mount.storagePrefix + tree.prefix;
    const known: Known = this.#mounts.get(accessor) ?? { prefix, texts: new Map(), letters: 0, changed: new Set() };
    this.#mounts.set(accessor, known);
    const { texts } = known;
    try {
      const former = known.reading ?? this.#readAll(known, mount, tree);
      // One after the other: what has changed is known to a search before it begins.
      known.reading = former.then(async (fits) => {
        if (fits && (await this.#readChanged(known, mount, tree))) return true;
        known.texts.clear();
        known.letters = 0;
        known.changed.clear();
        return false;
      });
      if (!(await known.reading)) return undefined;
    } catch (error) {
      this.#mounts.delete(accessor);
      throw error;
    }
    return (name) => texts.get(name);
  }

  async #readAll(known: Known, mount: LiveMount, tree: SecretTree): Promise<boolean> {
    const { view } = mount.context;
    for await (const keys of keyPages(view, tree.prefix, PAGE)) {
      for (const key of keys) {
        await this.#read(known, mount, tree, key.slice(tree.prefix.length));
        if (!this.#hasRoom()) return false;
        const turn = loopShare();
        if (turn) await turn;
      }
    }
    return true;
  }

  async #readChanged(known: Known, mount: LiveMount, tree: SecretTree): Promise<boolean> {
    for (const name of known.changed) {
      known.changed.delete(name);
      await this.#read(known, mount, tree, name);
      if (!this.#hasRoom()) return false;
    }
    return true;
  }

  #hasRoom(): boolean {
    return this.#mounts.values().reduce((sum, { letters }) => sum + letters, 0) <= LETTERS_MAX;
  }

  async #read(known: Known, mount: LiveMount, tree: SecretTree, name: string): Promise<void> {
    try {
      const found = await tree.customMetadata?.(mount.context.view, name);
      known.letters += lettersOf(name, found) - lettersOf(name, known.texts.get(name));
      if (found) known.texts.set(name, found);
      else known.texts.delete(name);
    } catch (error) {
      known.changed.add(name);
      throw error;
    }
  }
}

const lettersOf = (name: string, texts: Texts | null | undefined): number =>
  texts
    ? Object.entries(texts).reduce((sum, [key, text]) => sum + key.length + text.length, SECRET_LETTERS + name.length)
    : 0;
