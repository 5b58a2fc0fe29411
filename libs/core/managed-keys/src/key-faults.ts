import type { PartContext } from '@coffer/core-api';
import { ROOT_NAMESPACE, RequestError } from '@coffer/sdk';
import type { KeyOperations } from './key-operations.ts';
import { allKeys, readRegistry } from './records.ts';
import type { PinnedKey } from './records.ts';

/** A provider that hangs costs each group its timeout. */
const TESTED_AT_ONCE = 8;

/**
 * The keys that this node cannot sign with, by their IDs. They decide which node leads, so only keys of the root
 * namespace count, and only after a test signature has failed: a request may fail by its client's doing.
 */
export class KeyFaults {
  /** The keys whose first test on this node has not ended. */
  readonly untested = new Set<string>();
  readonly #context: Pick<PartContext, 'barrier' | 'log' | 'meter'>;
  readonly #operations: Pick<KeyOperations, 'test'>;
  readonly #failing = new Set<string>();
  /** Those that a request has failed with since the last test. Undefined before the first one, which tries all. */
  #suspects: Set<string> | undefined;

  constructor(context: Pick<PartContext, 'barrier' | 'log' | 'meter'>, operations: Pick<KeyOperations, 'test'>) {
    this.#context = context;
    this.#operations = operations;
  }

  get failing(): ReadonlySet<string> {
    return this.#failing;
  }

  get needsTest(): boolean {
    return this.#suspects?.size !== 0 || this.#failing.size > 0;
  }

  /** A request has signed with a key. */
  signed({ id }: PinnedKey): void {
    if (this.#failing.delete(id)) this.#report();
  }

  /** A request has failed to. */
  suspect({ id, namespace }: PinnedKey): void {
    if (namespace.id === ROOT_NAMESPACE.id) this.#suspects?.add(id);
  }

  /** Tests the keys that are failing or suspect, and these. @returns those that fail */
  async test(ids: readonly string[] = []): Promise<readonly string[]> {
    const stored = await allKeys(readRegistry(this.#context.barrier, ROOT_NAMESPACE));
    const signing = stored.filter(
      (key): key is PinnedKey => Boolean(key.pinned) && key.options.usages.includes('sign'),
    );
    const due = signing.filter(
      ({ id }) => (this.#suspects?.has(id) ?? true) || this.#failing.has(id) || ids.includes(id),
    );
    if (!this.#suspects) for (const { id } of due) this.untested.add(id);
    this.#suspects = new Set();
    for (const id of this.#failing) if (!due.some((key) => key.id === id)) this.#failing.delete(id);
    while (due.length > 0) await Promise.all(due.splice(0, TESTED_AT_ONCE).map((key) => this.#testOne(key)));
    this.#report();
    return [...this.#failing];
  }

  async #testOne(key: PinnedKey): Promise<void> {
    try {
      await this.#operations.test(key);
      this.#failing.delete(key.id);
    } catch (error) {
      if (!(error instanceof RequestError)) throw error;
      // Clients can fill the key's queue.
      if (error.code === 'overloaded' || this.#failing.has(key.id)) return;
      this.#failing.add(key.id);
      this.#context.log.warn('a managed key cannot sign on this node', { key: key.name, error });
    } finally {
      this.untested.delete(key.id);
    }
  }

  #report(): void {
    this.#context.meter.set('managed_key.failing', this.#failing.size);
  }
}
