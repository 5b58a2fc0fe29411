import type { Random } from '@coffer/kernel';
import { encodeJson, parseFrozen } from '@coffer/core-records';
import type { NewLease } from '@coffer/core-api';
import type { ParsingBackend, Transaction } from '@coffer/storage';
import type { LeaseLimit } from './lease-limit.ts';

/**
 * The count of a quota lies in so many parts, each with its share of the limit. Leases that begin at the same time
 * change different parts, so that their transactions do not wait for each other. No part goes beyond its share: what is
 * beyond the limit is counted apart, and ends first. So there is room exactly where a part is below its share.
 */
const PARTS = 32;

const COUNTS = 'sys/lease-counts/';
const EXCESS = 'excess';
const partKey = (countId: string, part: number | typeof EXCESS): string => `${COUNTS}used/${countId}/${String(part)}`;
const markKey = ({ namespace, id }: Pick<NewLease, 'namespace' | 'id'>): string => `${COUNTS}of/${namespace.id}/${id}`;

/** Beside a lease: where it is counted. */
interface Mark {
  readonly countId: string;
  /** Left out where there was no room. */
  readonly part?: number;
}

const parseMark = (bytes: Uint8Array): Mark => parseFrozen(bytes) as Mark;
const parseCount = (bytes: Uint8Array): number => parseFrozen(bytes) as number;

const shareOf = (part: number, max: number): number => Math.floor(max / PARTS) + (part < max % PARTS ? 1 : 0);

/** Counts leases in the transactions that write and delete them, so that the next active node has the counts. */
export class LeaseCounts {
  readonly #backend: Pick<ParsingBackend, 'getParsed'>;
  readonly #random: Random;

  constructor(backend: Pick<ParsingBackend, 'getParsed'>, random: Random) {
    this.#backend = backend;
    this.#random = random;
  }

  /** Counts a lease. @returns false where the quota has no room, unless the lease begins whatever there is */
  async add(
    tx: Transaction,
    lease: Pick<NewLease, 'namespace' | 'id'>,
    { countId, maxLeases }: LeaseLimit,
    isExempt = false,
  ): Promise<boolean> {
    const part = await this.roomIn(tx, { countId, maxLeases });
    if (part === undefined && !isExempt) return false;
    const key = partKey(countId, part ?? EXCESS);
    tx.put(key, encodeJson(((await tx.getParsed(key, parseCount)) ?? 0) + 1));
    tx.put(markKey(lease), encodeJson({ countId, part }));
    return true;
  }

  /** A part of the count with room. Undefined where there is none, which stays true for the transaction. */
  async roomIn(
    tx: Pick<Transaction, 'getParsed'>,
    { countId, maxLeases }: Pick<LeaseLimit, 'countId' | 'maxLeases'>,
  ): Promise<number | undefined> {
    const first = this.#anyPart();
    const parts = Array.from({ length: PARTS }, (_, at) => (first + at) % PARTS);
    // Looked at without the transaction: it depends on the part alone that it takes.
    for (const reader of [this.#backend, tx])
      for (const part of parts) {
        const key = partKey(countId, part);
        const share = shareOf(part, maxLeases);
        if (((await reader.getParsed(key, parseCount)) ?? 0) >= share) continue;
        if (((await tx.getParsed(key, parseCount)) ?? 0) < share) return part;
      }
    return undefined;
  }

  #anyPart(): number {
    return this.#random.below(PARTS);
  }

  /** By which count a lease is counted. */
  async countOf(
    tx: Pick<Transaction, 'getParsed'>,
    lease: Pick<NewLease, 'namespace' | 'id'>,
  ): Promise<string | undefined> {
    const mark = await tx.getParsed(markKey(lease), parseMark);
    return mark?.countId;
  }

  /** Takes a lease out of the count that has it. */
  async remove(tx: Transaction, lease: Pick<NewLease, 'namespace' | 'id'>): Promise<void> {
    const mark = await tx.getParsed(markKey(lease), parseMark);
    if (!mark) return;
    tx.delete(markKey(lease));
    const { countId, part = 0 } = mark;
    const excess = await tx.getParsed(partKey(countId, EXCESS), parseCount);
    // Its quota is gone.
    if (excess === undefined) return;
    const key = partKey(countId, excess > 0 ? EXCESS : part);
    tx.put(key, encodeJson(((await tx.getParsed(key, parseCount)) ?? 0) - 1));
  }

  /** How many leases a quota counts. */
  async sum(tx: Pick<Transaction, 'getParsed'>, { countId }: LeaseLimit): Promise<number> {
    let sum = (await tx.getParsed(partKey(countId, EXCESS), parseCount)) ?? 0;
    for (let part = 0; part < PARTS; part++) sum += (await tx.getParsed(partKey(countId, part), parseCount)) ?? 0;
    return sum;
  }

  /** Begins a count, or gives its parts their shares of another limit. */
  async spread(tx: Transaction, limit: LeaseLimit): Promise<void> {
    let left = await this.sum(tx, limit);
    for (let part = 0; part < PARTS; part++) {
      const used = Math.min(left, shareOf(part, limit.maxLeases));
      tx.put(partKey(limit.countId, part), encodeJson(used));
      left -= used;
    }
    tx.put(partKey(limit.countId, EXCESS), encodeJson(left));
  }

  /** Forgets a count. The marks of its leases go with them. */
  drop(tx: Transaction, { countId }: LeaseLimit): void {
    for (let part = 0; part < PARTS; part++) tx.delete(partKey(countId, part));
    tx.delete(partKey(countId, EXCESS));
  }

  /** The count that a changed key belongs to. */
  static countIdOf(key: string): string | undefined {
    return key.startsWith(`${COUNTS}used/`) ? key.split('/')[3] : undefined;
  }
}
