import { isDeepStrictEqual } from 'node:util';
import { trustedMs } from '@coffer/kernel';
import { collection } from '../collection.ts';
import type { Collection } from '../collection.ts';
import type { MountContext } from '../engine.ts';
import type { SecretGrant } from '../secret-type.ts';
import type { StorageView } from '../storage-view.ts';

/** A copy stays at least this long, for requests and rollbacks that are under way. Sweeps have the same interval. */
const GRACE_MS = 10 * 60_000;

/** A hidden copy of a configuration that was deleted or replaced. */
export interface FormerConfig<C> {
  readonly config: C;
  /** As in `LeaseServer`. */
  readonly server?: string | undefined;
  readonly keptMs: number;
}

/** What decides which copies a lease may use. */
interface LeaseOrigin {
  readonly server?: string | undefined;
  readonly issuedMs: number;
}

/**
 * A lease may use the copies that were made after it was issued. An earlier copy may have more rights than the lease's
 * author ever had. The exception is the lease's own server, if nothing newer leads there: a shared credential gets new
 * leases after its configuration has changed.
 *
 * @param copies newest first
 * @param configured the server of the current configuration
 */
export function usableCopies<C>(
  copies: readonly FormerConfig<C>[],
  { server, issuedMs }: LeaseOrigin,
  configured: string | undefined,
): readonly FormerConfig<C>[] {
  const hasMoved = server !== undefined && server !== configured;
  const own = hasMoved ? copies.find((copy) => copy.server === server) : undefined;
  return copies.filter((copy) => copy === own || copy.keptMs >= issuedMs);
}

/** How leases refer to one kind of configuration. */
export interface FormerConfigSpec {
  readonly prefix: string;
  /** The name of the configuration that a lease needs; undefined if it needs none. */
  readonly nameOf: (internal: SecretGrant['internal']) => string | undefined;
  /** The server that the current configuration of that name leads to. */
  readonly configuredServer?: (name: string) => Promise<string | undefined>;
}

/** Keeps copies of configurations until the leases that need them have ended. No path returns them. */
export class FormerConfigs<C> {
  readonly #mount: MountContext;
  readonly #spec: FormerConfigSpec;
  /** By the encoded name of the configuration; newest first. */
  readonly #records: Collection<readonly FormerConfig<C>[]>;
  #nextSweepMs = 0;

  constructor(mount: MountContext, spec: FormerConfigSpec) {
    this.#mount = mount;
    this.#spec = spec;
    this.#records = collection(spec.prefix);
  }

  /** Call it in the transaction that deletes or replaces the configuration. */
  async keep(view: StorageView, name: string, copy: FormerConfig<C>): Promise<void> {
    const key = encodeURIComponent(name);
    const stored = (await this.#records.get(view, key)) ?? [];
    const others = stored.filter(({ config }) => !isDeepStrictEqual(config, copy.config));
    this.#records.put(view, key, [copy, ...others]);
  }

  /** Returns the copies of a configuration, newest first. */
  async list(name: string): Promise<readonly FormerConfig<C>[]> {
    return (await this.#records.get(this.#mount.view, encodeURIComponent(name))) ?? [];
  }

  /** Returns the name of a configuration that has a matching copy which a lease may use. */
  async findNeeded(matches: (config: C, name: string) => boolean): Promise<string | undefined> {
    const { view, system } = this.#mount;
    for (const name of (await this.#records.list(view)).map(decodeURIComponent)) {
      const copies = await this.list(name);
      const unused = new Set(copies.filter(({ config }) => matches(config, name)));
      const matchCount = unused.size;
      if (matchCount === 0) continue;
      const candidates = new Map([[name, { copies, unused, server: await this.#spec.configuredServer?.(name) }]]);
      const isNeeded = await system.hasLease?.((stored, issuedMs) => {
        this.#withdrawUsed(candidates, stored, issuedMs);
        return unused.size < matchCount;
      });
      if (isNeeded) return name;
    }
    return undefined;
  }

  /** Passes every copy through `change`, as when its password has been rotated. */
  async update(view: StorageView, change: (config: C) => C): Promise<void> {
    for (const key of await this.#records.list(view)) {
      const stored = (await this.#records.get(view, key)) ?? [];
      const changed = stored.map((copy) => ({ ...copy, config: change(copy.config) }));
      if (!isDeepStrictEqual(changed, stored)) this.#records.put(view, key, changed);
    }
  }

  /** Deletes the copies that no lease can use. Call it from `periodic`, which needs no new data format. */
  async sweep(): Promise<void> {
    const { view, clock, system } = this.#mount;
    if (!system.hasLease || clock.monotonicMs() < this.#nextSweepMs) return;
    const latestMs = trustedMs(clock) - GRACE_MS;
    const candidates = new Map<string, Candidates<C>>();
    for (const name of (await this.#records.list(view)).map(decodeURIComponent)) {
      const copies = await this.list(name);
      const unused = new Set(copies.filter(({ keptMs }) => keptMs <= latestMs));
      if (unused.size > 0) candidates.set(name, { copies, unused, server: await this.#spec.configuredServer?.(name) });
    }
    if (candidates.size === 0) return;
    // The search ends as soon as every candidate is known to be in use.
    await system.hasLease((stored, issuedMs) => {
      this.#withdrawUsed(candidates, stored, issuedMs);
      return candidates.size === 0;
    });
    for (const [name, found] of candidates) await this.#delete(name, found);
    this.#nextSweepMs = clock.monotonicMs() + GRACE_MS;
  }

  #withdrawUsed(candidates: Map<string, Candidates<C>>, stored: SecretGrant['internal'], issuedMs: number): void {
    // The lease of a shared secret wraps that of its credential.
    const internal = (stored.internal ?? stored) as SecretGrant['internal'];
    const name = this.#spec.nameOf(internal);
    const found = name === undefined ? undefined : candidates.get(name);
    if (name === undefined || !found) return;
    const server = typeof internal.server === 'string' ? internal.server : undefined;
    for (const copy of usableCopies(found.copies, { server, issuedMs }, found.server)) found.unused.delete(copy);
    if (found.unused.size === 0) candidates.delete(name);
  }

  #delete(name: string, { copies, unused }: Candidates<C>): Promise<void> {
    const key = encodeURIComponent(name);
    return this.#mount.transact(async (view) => {
      // A write during the search leaves the decision to the next sweep.
      if (!isDeepStrictEqual(await this.#records.get(view, key), copies)) return;
      const remaining = copies.filter((copy) => !unused.has(copy));
      if (remaining.length > 0) this.#records.put(view, key, remaining);
      else this.#records.delete(view, key);
    });
  }
}

/** The copies of one configuration during a sweep. */
interface Candidates<C> {
  readonly copies: readonly FormerConfig<C>[];
  /** Those that no lease has needed so far. */
  readonly unused: Set<FormerConfig<C>>;
  /** Of the current configuration. */
  readonly server: string | undefined;
}
