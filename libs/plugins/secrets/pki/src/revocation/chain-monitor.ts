import { SerialQueue, sleep } from '@coffer/kernel';
import type { StorageView } from '@coffer/sdk';
import { revocations } from '../inventory/certificate-store.ts';
import { issuers } from '../issuers/issuers.ts';
import { serialTextOf, toSerialKey } from '../pki.ts';
import type { Pki } from '../pki.ts';
import { ChainSearch } from './chain-search.ts';
import type { AssumedRevocation, ChainChange } from './chain-search.ts';

const RETRY_MS = 60_000;

async function store(view: StorageView, { found: { id }, revokedInChain }: ChainChange): Promise<void> {
  const issuer = await issuers.get(view, id);
  if (issuer) issuers.put(view, id, { ...issuer, revokedInChain });
}

/**
 * Keeps `Issuer.revokedInChain` up to date in all PKI mounts of the cluster, so that issuing reads nothing more. Each
 * node has one monitor, and loads every PKI mount, because these have background tasks.
 */
export class ChainMonitor {
  readonly #mounts = new Set<Pki>();
  readonly #updates = new SerialQueue();
  /** The update that has not begun yet. It serves all who ask meanwhile. */
  #next: Promise<ReadonlyMap<Pki, unknown>> | undefined;
  /** Those of all issuers at the last update, as `toSerialKey` makes them. */
  #serialKeys = new Set<string>();
  readonly #retrying = new Set<Pki>();

  /** Includes a mount until its instance ends. */
  add(pki: Pki): void {
    const { signal } = pki.mount;
    if (signal.aborted) return;
    this.#mounts.add(pki);
    signal.addEventListener('abort', () => this.#mounts.delete(pki), { once: true });
  }

  /** Starts an update if the record that has changed is an issuer, or the revocation of one. */
  invalidate(pki: Pki, key: string): void {
    const revokesIssuer =
      key.startsWith(revocations.prefix) && this.#serialKeys.has(key.slice(key.lastIndexOf('/') + 1));
    if (revokesIssuer || key.startsWith(issuers.prefix)) this.updateSoon(pki);
  }

  /** Starts an update, if this node is the active one. */
  updateSoon({ mount }: Pki): void {
    if (!mount.system.isActive()) return;
    this.update().catch((error: unknown) => mount.log.error('failed to check for revoked CAs', { error }));
  }

  /** @returns the errors of the mounts that could not be read or written. They are logged, and tried again */
  update(): Promise<ReadonlyMap<Pki, unknown>> {
    this.#next ??= this.#updates.take(() => {
      this.#next = undefined;
      return this.#update();
    });
    return this.#next;
  }

  /** Updates one mount within its transaction, so that an imported issuer that is revoked never signs. */
  async updateWithin(pki: Pki, view: StorageView): Promise<void> {
    const others = this.#searched().filter((mount) => mount.pki !== pki);
    const search = await ChainSearch.of([{ pki, view }, ...others]);
    for (const change of await search.changes(pki)) await store(view, change);
    if (search.errors.has(pki)) throw search.errors.get(pki);
  }

  /** Returns what a revocation would change. @throws the error of a mount that cannot be read */
  async preview(assumed: AssumedRevocation): Promise<readonly ChainChange[]> {
    const search = await ChainSearch.of(this.#searched(), assumed);
    const changes = await search.changes();
    for (const error of search.errors.values()) throw error;
    return changes;
  }

  #searched() {
    return [...this.#mounts].map((pki) => ({ pki, view: pki.mount.view }));
  }

  async #update(): Promise<ReadonlyMap<Pki, unknown>> {
    const search = await ChainSearch.of(this.#searched());
    // This comes before the revocations are read, so a later one starts another update.
    this.#serialKeys = new Set(search.issuers.map(({ certificate }) => toSerialKey(serialTextOf(certificate))));
    const changes = await search.changes();
    const errors = new Map(search.errors);
    for (const change of changes) {
      const { pki } = change.found;
      await pki.mount.transact((view) => store(view, change)).catch((error: unknown) => errors.set(pki, error));
    }
    for (const [pki, error] of errors) {
      // A mount that has ended meanwhile issues nothing, and its next instance starts an update.
      if (pki.mount.signal.aborted) errors.delete(pki);
      else void this.#retry(pki, error);
    }
    return errors;
  }

  async #retry(pki: Pki, error: unknown): Promise<void> {
    const { clock, log, signal, system } = pki.mount;
    if (!system.isActive() || this.#retrying.has(pki)) return;
    log.error('failed to check whether the issuers of a mount are revoked; retrying', { error });
    this.#retrying.add(pki);
    // The sleep is rejected only when the mount ends.
    await Promise.allSettled([sleep(clock, RETRY_MS, signal)]);
    this.#retrying.delete(pki);
    if (!signal.aborted) this.updateSoon(pki);
  }
}
