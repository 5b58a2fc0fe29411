import { isDeepStrictEqual } from 'node:util';
import { SerialQueue, loopShare } from '@coffer/kernel';
import { keysBelow } from '@coffer/sdk';
import type { ExternalAccounts, ReadableView } from '@coffer/sdk';
import { HolderSet } from './holder-set.ts';
import type { Holder } from './holder-set.ts';

/**
 * The accounts that one mount uses, in memory. A mount can have 100,000 static roles, so after the first time only
 * changed records are read.
 */
export class AccountIndex {
  /** As of the last `refresh`. */
  readonly stored = new HolderSet();
  /** Those that requests and tasks are about to store or rotate. */
  readonly claimed = new HolderSet();
  readonly #accounts: ExternalAccounts;
  readonly #view: ReadableView;
  readonly #byKey = new Map<string, Holder>();
  readonly #refreshes = new SerialQueue();
  readonly #staleKeys = new Set<string>();
  #isAllStale = true;
  #version = 0;

  constructor(accounts: ExternalAccounts, view: ReadableView) {
    this.#accounts = accounts;
    this.#view = view;
  }

  /** Rises whenever `stored` changes. */
  get version(): number {
    return this.#version;
  }

  get(key: string): Holder | undefined {
    return this.#byKey.get(key);
  }

  holders(): Iterable<Holder> {
    return this.#byKey.values();
  }

  invalidate(key: string): void {
    const isDeclared = this.#accounts.keys.some((own) => (own.endsWith('/') ? key.startsWith(own) : key === own));
    if (isDeclared) this.#staleKeys.add(key);
  }

  invalidateAll(): void {
    this.#isAllStale = true;
  }

  /** Brings `stored` up to all that was applied before the call. */
  refresh(): Promise<void> {
    return this.#refreshes.take(async () => {
      try {
        if (!this.#isAllStale) await this.#readStale();
        if (this.#isAllStale) await this.#readAll();
      } catch (error) {
        this.#isAllStale = true;
        throw error;
      }
    });
  }

  async #readStale(): Promise<void> {
    const keys = [...this.#staleKeys];
    this.#staleKeys.clear();
    for (const key of keys) {
      const before = this.#byKey.get(key)?.use.roleSettings;
      await this.#read(key);
      if (this.#byKey.get(key)?.use.roleSettings !== before) this.#isAllStale = true;
    }
  }

  async #readAll(): Promise<void> {
    this.#isAllStale = false;
    this.#staleKeys.clear();
    const keys = new Set(this.#byKey.keys());
    for (const declared of this.#accounts.keys) {
      const found = declared.endsWith('/') ? await keysBelow(this.#view, declared) : [declared];
      for (const key of found) keys.add(key);
    }
    for (const key of keys) await this.#read(key);
  }

  async #read(key: string): Promise<void> {
    await loopShare();
    const use = await this.#accounts.useOf(this.#view, key);
    const former = this.#byKey.get(key);
    if (isDeepStrictEqual(former?.use, use)) return;
    this.#version++;
    if (former) this.stored.delete(former);
    this.#byKey.delete(key);
    if (!use) return;
    const holder = { key, use };
    this.stored.add(holder);
    this.#byKey.set(key, holder);
  }
}
