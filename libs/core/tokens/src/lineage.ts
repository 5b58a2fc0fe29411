import { encodeJson, keyPages, parseFrozen } from '@coffer/core-records';
import { EMPTY } from '@coffer/core-scheduler';
import type { TokenEntry, TokenSummary } from '@coffer/core-api';
import { clientName, loopShare, trustedMs } from '@coffer/kernel';
import type { MaybePromise } from '@coffer/kernel';
import type { Reader, Transaction } from '@coffer/storage';
import { CREATED_KEYS, SUMMARY_KEYS, childrenOf, createdBy, parseToken, tokenKey } from './records.ts';
import type { TokenTaskDeps, TokenTasks } from './token-tasks.ts';

const PAGE = 128;

const parseSummary = (bytes: Uint8Array): TokenSummary => parseFrozen(bytes) as TokenSummary;

function summaryOf(entry: TokenEntry): TokenSummary {
  const { saltedId, accessor, type, namespace, entityId, displayName, createdMs, ttlSeconds, expiresMs } = entry;
  const facts = { saltedId, accessor, type, namespace, entityId, displayName, createdMs, ttlSeconds, expiresMs };
  const { keyVersion, issuer, generation } = entry;
  return {
    ...facts,
    clientName: clientName(entry),
    creator: entry.creator ?? entry.parent,
    keyVersion,
    issuer,
    generation,
  };
}

async function hasCreated(reader: Pick<Reader, 'keys'>, saltedId: string): Promise<boolean> {
  const from = createdBy(saltedId);
  return (await reader.keys({ from, to: `${from}~`, limit: 1 })).length > 0;
}

/** Records which token created which. Logins and children write nothing here: the parent index covers children. */
export class Lineage {
  readonly #deps: TokenTaskDeps;
  readonly #tasks: TokenTasks;

  constructor(deps: TokenTaskDeps, tasks: TokenTasks) {
    this.#deps = deps;
    this.#tasks = tasks;
  }

  /** Indexes an orphan under its creator. */
  add(tx: Transaction, entry: TokenEntry, creator: string): void {
    tx.put(createdBy(creator) + entry.saltedId, EMPTY);
    if (entry.type === 'batch') this.#summarize(tx, entry, entry.expiresMs);
  }

  /** @returns the entry to store for a child whose parent is revoked without it */
  orphan(tx: Transaction, child: TokenEntry): TokenEntry {
    if (child.parent === '') return child;
    this.add(tx, child, child.parent);
    return { ...child, parent: '', creator: child.parent };
  }

  /** In the transaction that deletes a token's entry, after its children were revoked or orphaned. */
  async remove(tx: Transaction, entry: TokenEntry): Promise<void> {
    const { saltedId, parent, creator } = entry;
    // Outside of the transaction, which is cheaper: the range can only shrink by now, and `prune` reads it again.
    if (await hasCreated(this.#deps.backend, saltedId)) {
      this.#summarize(tx, entry, trustedMs(this.#deps.clock));
      if (parent !== '') this.add(tx, entry, parent);
    } else if (creator) await this.#unlink(tx, creator, saltedId);
  }

  /** Deletes the summary of an ended token that has no descendants left. */
  async prune(tx: Transaction, saltedId: string): Promise<void> {
    const summary = await tx.getParsed(SUMMARY_KEYS + saltedId, parseSummary);
    if (!summary || (await hasCreated(tx, saltedId))) return;
    tx.delete(SUMMARY_KEYS + saltedId);
    // A custom ID may have been given to a new token.
    const successor = await tx.getParsed(tokenKey(saltedId), parseToken);
    if (summary.creator !== '' && successor?.creator !== summary.creator)
      await this.#unlink(tx, summary.creator, saltedId);
  }

  /** Deletes links to tokens that were deleted without a revocation. */
  async tidy(): Promise<void> {
    for await (const keys of keyPages(this.#deps.backend, CREATED_KEYS, PAGE))
      for (const key of keys) {
        const [creator = '', saltedId = ''] = key.slice(CREATED_KEYS.length).split('/');
        await loopShare();
        await this.#deps.transactor.run(async (tx) => {
          const target = (await tx.get(tokenKey(saltedId))) ?? (await tx.get(SUMMARY_KEYS + saltedId));
          if (!target) await this.#unlink(tx, creator, saltedId);
        });
      }
  }

  summary(saltedId: string): MaybePromise<TokenSummary | undefined> {
    return this.#deps.backend.getParsed(SUMMARY_KEYS + saltedId, parseSummary);
  }

  /** Breadth first. */
  async *descendants(saltedId: string): AsyncGenerator<TokenSummary> {
    const found = new Set([saltedId]);
    for (const creator of found)
      // A revocation moves links from the first index to the second, and entries to summaries: this order misses none.
      for (const prefix of [childrenOf(creator), createdBy(creator)])
        for await (const id of this.#idsBelow(prefix)) {
          if (found.has(id)) continue;
          found.add(id);
          const entry = await this.#deps.backend.getParsed(tokenKey(id), parseToken);
          const summary = entry ? summaryOf(entry) : await this.summary(id);
          if (summary) yield { ...summary, creator };
        }
  }

  /** See `TokenTrees`. */
  async *treeOf(saltedId: string): AsyncGenerator<string> {
    const found = new Set([saltedId]);
    for (const parent of found) {
      yield parent;
      for await (const child of this.#idsBelow(childrenOf(parent))) found.add(child);
    }
  }

  async *formerCreators(): AsyncGenerator<TokenSummary> {
    for await (const id of this.#idsBelow(SUMMARY_KEYS)) {
      const summary = await this.summary(id);
      if (summary?.type === 'service') yield summary;
    }
  }

  async *#idsBelow(prefix: string): AsyncGenerator<string> {
    await loopShare();
    for await (const keys of keyPages(this.#deps.backend, prefix, PAGE)) {
      for (const key of keys) yield key.slice(prefix.length);
      await loopShare();
    }
  }

  #summarize(tx: Transaction, entry: TokenEntry, pruneMs: number): void {
    tx.put(SUMMARY_KEYS + entry.saltedId, encodeJson(summaryOf(entry)));
    this.#tasks.schedule(tx, 'prune-lineage', entry.saltedId, pruneMs);
  }

  /** A task for each generation keeps transactions small, however long the chain is. */
  async #unlink(tx: Transaction, creator: string, saltedId: string): Promise<void> {
    tx.delete(createdBy(creator) + saltedId);
    if (await tx.get(SUMMARY_KEYS + creator))
      this.#tasks.schedule(tx, 'prune-lineage', creator, trustedMs(this.#deps.clock));
  }
}
