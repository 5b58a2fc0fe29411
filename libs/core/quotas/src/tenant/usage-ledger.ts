import { workForCore } from '@coffer/core-engine-host';
import { keyPages } from '@coffer/core-records';
import type { BuiltInMount, PartContext } from '@coffer/core-api';
import { SerialQueue, loopShare, sleep } from '@coffer/kernel';
import { StorageError } from '@coffer/storage';
import type { AppliedBatch, PendingCommit, WriteOp } from '@coffer/storage';
import { Account } from './account.ts';
import { declaresChild, ownerOfKey, usageOfRecord } from './usage.ts';
import type { Owner, RecordUsage } from './usage.ts';

const KEYS_PER_PAGE = 256;
const RETRY_MS = 30_000;

export interface UsageLedgerDeps extends Pick<PartContext, 'clock' | 'log'> {
  readonly barrier: Pick<PartContext['barrier'], 'get' | 'keys' | 'sizeOf'>;
  readonly builtIn: readonly BuiltInMount[];
}

/** What a commit does to one key. */
export interface Change {
  readonly key: string;
  readonly ownerId: string;
  readonly before: RecordUsage | undefined;
  readonly after: RecordUsage | undefined;
}

/**
 * The usage of tenants, in the memory of the active node: a scan of their keys at first use, and then each commit from
 * the moment it is handed to the store. No counter is stored, so none can drift or make transactions conflict.
 */
export class UsageLedger {
  readonly #deps: UsageLedgerDeps;
  readonly #accounts = new Map<string, Account>();
  /** Commits in flight, by key. A key has at most one, since `measure` reads it in the transaction. */
  readonly #pending = new Map<string, Change>();

  constructor(deps: UsageLedgerDeps) {
    this.#deps = deps;
  }

  get(ownerId: string): Account | undefined {
    return this.#accounts.get(ownerId);
  }

  /** Starts to count an owner and its descendants, unless they are counted already. */
  open(owner: Owner, scans?: SerialQueue): Account {
    const existing = this.#accounts.get(owner.id);
    if (existing) return existing;
    const account = new Account(scans ?? new SerialQueue());
    this.#accounts.set(owner.id, account);
    for (const change of this.#pending.values()) if (change.ownerId === owner.id) this.#apply(account, change);
    void workForCore(() => this.#scanUntilDone(owner, account));
    return account;
  }

  /** Discards an account, unless it is part of another. */
  release(ownerId: string): void {
    const account = this.#accounts.get(ownerId);
    if (!account || account.parent) return;
    account.endWaits();
    this.#accounts.delete(ownerId);
  }

  clear(): void {
    for (const account of this.#accounts.values()) account.endWaits();
    this.#accounts.clear();
  }

  /** A write that was not measured here voids the counts: a restore, replication, or another leader's commit. */
  applied({ keys, everything }: AppliedBatch): void {
    if (this.#accounts.size === 0) return;
    if (everything || keys.some((key) => !this.#pending.has(key) && this.#accounts.has(ownerOfKey(key) ?? '')))
      this.clear();
  }

  async measure(tx: PendingCommit, op: WriteOp, ownerId: string): Promise<Change> {
    const { key } = op;
    const after = op.kind === 'put' ? usageOfRecord(key, op.value, this.#deps.builtIn) : undefined;
    return { key, ownerId, before: await this.#stored(key, await tx.storedSize(key)), after };
  }

  /** Counts a commit now, and takes it back if the store rejects it. */
  committing(changes: readonly Change[], written: Promise<unknown>): void {
    for (const change of changes) {
      this.#pending.set(change.key, change);
      const account = this.#accounts.get(change.ownerId);
      if (account) this.#apply(account, change);
    }
    written.then(
      () => this.#settle(changes),
      (error: unknown) => {
        if (!(error instanceof StorageError) || error.code === 'in-doubt') this.clear();
        for (const { ownerId, before, after } of changes) {
          const account = this.#accounts.get(ownerId);
          if (account) this.#replace(account, after, before);
        }
        this.#settle(changes);
      },
    );
  }

  #settle(changes: readonly Change[]): void {
    for (const { key, before, after } of changes) {
      this.#pending.delete(key);
      // A mount that is only updated keeps its account, which may be waiting for a move.
      const child = before && after ? undefined : (before ?? after)?.child;
      if (child) this.release(child.id);
    }
  }

  #apply(account: Account, { key, before, after }: Change): void {
    if (account.claim(key, 'commit')) this.#replace(account, undefined, before);
    this.#replace(account, before, after);
  }

  #replace(account: Account, before: RecordUsage | undefined, after: RecordUsage | undefined): void {
    account.add(before, -1);
    account.add(after, 1);
    if (after?.child) this.open(after.child, account.scans).moveTo(account);
    else if (before?.child) {
      const child = this.#accounts.get(before.child.id);
      if (child?.parent === account) child.moveTo(undefined);
    }
  }

  async #stored(key: string, size: number | undefined): Promise<RecordUsage | undefined> {
    const { barrier, builtIn } = this.#deps;
    const value = size !== undefined && declaresChild(key) ? await barrier.get(key) : size;
    return value === undefined ? undefined : usageOfRecord(key, value, builtIn);
  }

  /** Never rejects. */
  async #scanUntilDone(owner: Owner, account: Account): Promise<void> {
    const isOpen = (): boolean => this.#accounts.get(owner.id) === account;
    while (isOpen())
      try {
        for (const prefix of owner.prefixes) {
          const pages = keyPages(this.#deps.barrier, prefix, KEYS_PER_PAGE);
          for (let hasMore = true; hasMore;)
            hasMore = await account.scans.take(() => this.#scanPage(pages, account, isOpen));
        }
        if (isOpen()) account.finishScan();
        return;
      } catch (error) {
        if (!isOpen() || (error as { readonly code?: unknown }).code === 'sealed') return;
        this.#deps.log.warn('failed to count usage for a tenant quota; retrying', { owner: owner.id, error });
        await sleep(this.#deps.clock, RETRY_MS);
      }
  }

  /** @returns whether more pages may follow */
  async #scanPage(pages: AsyncGenerator<readonly string[]>, account: Account, isOpen: () => boolean): Promise<boolean> {
    await loopShare();
    if (!isOpen()) return false;
    const page = await pages.next();
    if (page.done) return false;
    for (const key of page.value) {
      await loopShare();
      const record = await this.#stored(key, await this.#deps.barrier.sizeOf(key));
      if (!isOpen()) return false;
      if (account.claim(key, 'scan')) this.#replace(account, undefined, record);
    }
    return true;
  }
}
