import type { Barrier } from '@coffer/barrier';
import { parseFrozen } from '@coffer/core-records';
import type { MaybePromise } from '@coffer/kernel';
import type { ComparedView, LostRecord } from '@coffer/sdk';
import type { Difference } from './differences.ts';

type Views = Pick<LostRecord, 'replaced' | 'surviving'>;
type Decrypt = (key: string, ciphertext: Uint8Array) => MaybePromise<Uint8Array>;

/** The plaintext of the replaced state, and of the surviving one. */
export class ComparedStates {
  readonly differences: ReadonlyMap<string, Difference>;
  protected readonly barrier: Pick<Barrier, 'get' | 'list'>;
  protected readonly decrypt: Decrypt;
  readonly #views = new Map<string, Views>();

  /** @param decrypt with the keys of the surviving state */
  constructor(barrier: Pick<Barrier, 'get' | 'list'>, differences: ReadonlyMap<string, Difference>, decrypt: Decrypt) {
    this.barrier = barrier;
    this.differences = differences;
    this.decrypt = decrypt;
  }

  /** Whether both sites have the same value, though they wrote it apart. A restore may remove it from both. */
  async isEqual(key: string): Promise<boolean> {
    const [replaced, surviving] = [await this.barrier.get(key), await this.surviving(key)];
    if (replaced === undefined || surviving === undefined) return replaced === surviving;
    return Buffer.compare(replaced, surviving) === 0;
  }

  /** The same objects for the same storage prefix, so that describers can cache by them. */
  views(prefix: string): Views {
    const views = this.#views.get(prefix) ?? {
      replaced: this.#view(prefix, (key) => this.barrier.get(key)),
      surviving: this.#view(prefix, (key) => this.surviving(key)),
    };
    this.#views.set(prefix, views);
    return views;
  }

  /** Returns the value in the surviving state. A record that does not differ is read from the replaced one. */
  surviving(key: string): MaybePromise<Uint8Array | undefined> {
    const difference = this.differences.get(key);
    return difference ? difference.surviving && this.decrypt(key, difference.surviving) : this.barrier.get(key);
  }

  #view(prefix: string, get: (key: string) => MaybePromise<Uint8Array | undefined>): ComparedView {
    const getParsed = async <T>(key: string, parse: (bytes: Uint8Array) => T): Promise<T | undefined> => {
      const bytes = await get(prefix + key);
      return bytes && parse(bytes);
    };
    return {
      getParsed,
      getJson: <T>(key: string) => getParsed(key, (bytes) => parseFrozen(bytes) as T),
      list: (below) => this.#list(prefix + below),
    };
  }

  async #list(prefix: string): Promise<readonly string[]> {
    const names = new Set(await this.barrier.list(prefix));
    for (const key of this.differences.keys())
      if (key.startsWith(prefix)) names.add(key.slice(prefix.length, key.indexOf('/', prefix.length) + 1 || undefined));
    return [...names];
  }
}
