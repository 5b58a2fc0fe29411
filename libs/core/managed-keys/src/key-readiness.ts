import type { PartContext } from '@coffer/core-api';
import { ROOT_NAMESPACE } from '@coffer/sdk';
import type { KeyOperations } from './key-operations.ts';
import { allKeys, namespaceIndex, readRegistry } from './records.ts';
import type { PinnedKey } from './records.ts';

/** Anybody can read the status, and a KMS bills each signature. */
const FRESH_MS = { works: 60_000, fails: 10_000 };
/** A status does not wait for an HSM that hangs. */
const WAIT_MS = 2000;

interface Result {
  readonly state: keyof typeof FRESH_MS;
  readonly atMs: number;
}

/** Whether this node can sign with each key that has ever been seen to exist. */
export class KeyReadiness {
  readonly #context: PartContext;
  readonly #operations: KeyOperations;
  /** By revision. */
  readonly #results = new Map<string, Result>();
  #round: Promise<void> | undefined;

  constructor(context: PartContext, operations: KeyOperations) {
    this.#context = context;
    this.#operations = operations;
  }

  /** @returns what speaks against a promotion. It names no key: the log does. */
  async problem(): Promise<string | undefined> {
    const pinned = await this.#pinnedKeys();
    if (pinned.length === 0) return undefined;
    this.#round ??= this.#test(pinned).finally(() => (this.#round = undefined));
    const late = Promise.withResolvers<void>();
    await Promise.race([this.#round, late.promise]).finally(this.#context.clock.after(WAIT_MS, late.resolve));
    const states = pinned.map(({ revision }) => this.#results.get(revision)?.state);
    if (states.includes('fails')) return 'a managed key cannot sign here';
    return states.includes(undefined) ? 'a managed key has not been tested here yet' : undefined;
  }

  async #pinnedKeys(): Promise<readonly PinnedKey[]> {
    const { barrier } = this.#context;
    const found: PinnedKey[] = [];
    for (const id of await namespaceIndex.list(readRegistry(barrier, ROOT_NAMESPACE)))
      for (const key of await allKeys(readRegistry(barrier, { id })))
        if (key.pinned && key.options.usages.includes('sign')) found.push({ ...key, pinned: key.pinned });
    return found;
  }

  async #test(pinned: readonly PinnedKey[]): Promise<void> {
    const { clock, log } = this.#context;
    const current = new Set(pinned.map(({ revision }) => revision));
    for (const revision of this.#results.keys()) if (!current.has(revision)) this.#results.delete(revision);
    for (const key of pinned) {
      const last = this.#results.get(key.revision);
      if (last && clock.monotonicMs() - last.atMs < FRESH_MS[last.state]) continue;
      let state: Result['state'] = 'works';
      try {
        await this.#operations.test(key);
      } catch (error) {
        state = 'fails';
        if (last?.state !== state)
          log.warn('a managed key cannot sign on this site', { key: key.namespace.path + key.name, error });
      }
      this.#results.set(key.revision, { state, atMs: clock.monotonicMs() });
    }
  }
}
