/** A value that changes now and then, and those who want each new one. */
export class Latest<T> {
  #value: T | undefined;
  readonly #watchers = new Set<(value: T) => void>();

  get value(): T | undefined {
    return this.#value;
  }

  set(value: T): void {
    this.#value = value;
    for (const watcher of this.#watchers) watcher(value);
  }

  /** Tells the value that there is, and each later one. @returns ends it */
  watch(watcher: (value: T) => void): () => void {
    this.#watchers.add(watcher);
    if (this.#value !== undefined) watcher(this.#value);
    return () => void this.#watchers.delete(watcher);
  }
}
