import { jsonChunks } from '@coffer/kernel';
import { openEnvelope, sealEnvelope } from '@coffer/barrier';
import { DEFAULT_SIZE_LIMITS } from '@coffer/core-api';
import { DueIndex, DueQueue, EMPTY } from '@coffer/core-scheduler';
import type { Former, Receipt, Receipts, TokenEntry } from '@coffer/core-api';
import type { Clock, Log, Random } from '@coffer/kernel';
import { badRequest } from '@coffer/sdk';
import type { Request } from '@coffer/sdk';
import { StorageError } from '@coffer/storage';
import type { Epoch, ParsingBackend, Transaction, Transactor } from '@coffer/storage';
import { IdempotencyLimit } from './idempotency-limit.ts';
import { SlotPlaces, keyPlace, placeOfName } from './place.ts';
import type { Place } from './place.ts';
import { decodeReceipt, encodeReceipt, parseAnswer } from './receipt.codec.ts';
import type { StoredReceipt } from './receipt.codec.ts';
import { UnusedPlaces } from './unused-places.ts';

export interface ReceiptServiceDeps {
  readonly backend: ParsingBackend;
  readonly transactor: Transactor;
  readonly clock: Clock;
  readonly random: Random;
  readonly log: Log;
  /** See `SizeLimits.idempotencyBytes`. */
  readonly bytesMax?: number;
}

/** How long a key of a client stands for its request, in milliseconds. */
export const KEY_LIFE_MS = 10 * 60 * 1000;
/** The longest answer that is kept, in bytes of JSON: it bounds what the requests of a node take up. */
const ANSWER_BYTES_MAX = 32 * 1024;

/** When keys of clients end. */
const keyEnds = new DueIndex('core/receipts/ends/');

/** See `Receipts`. Places of forwarded requests are used again; those of clients' keys end by time. */
export class ReceiptService implements Receipts {
  readonly #deps: ReceiptServiceDeps;
  readonly #slots = new SlotPlaces();
  /** The ends of requests under way, by the keys of their places; of the same request, that of the last in line. */
  readonly #underWay = new Map<string, Promise<undefined>>();
  readonly #limit: IdempotencyLimit;
  readonly #ending: DueQueue;
  readonly #unused: UnusedPlaces;
  readonly #unsubscribe: () => void;

  constructor(deps: ReceiptServiceDeps) {
    this.#deps = deps;
    const { backend, transactor, clock, log } = deps;
    const settle = (name: string, dueMs: number): Promise<void> =>
      transactor.run((tx) => {
        tx.delete(placeOfName(name));
        tx.delete(keyEnds.key(dueMs, name));
      });
    const scheduledMsOf = (_: string, dueMs: number): number => dueMs - KEY_LIFE_MS;
    this.#ending = new DueQueue({ reader: backend, clock, log, index: keyEnds, settle, scheduledMsOf });
    this.#limit = new IdempotencyLimit(deps.bytesMax ?? DEFAULT_SIZE_LIMITS.idempotencyBytes, KEY_LIFE_MS, clock);
    this.#unused = new UnusedPlaces(deps);
    this.#unsubscribe = backend.subscribe((batch) => this.#ending.applied(batch));
  }

  activate(): void {
    this.#ending.start();
    this.#unused.start();
  }

  deactivate(): void {
    this.#ending.stop();
    this.#unused.stop();
  }

  close(): void {
    this.#unsubscribe();
    this.deactivate();
  }

  async open(request: Request, key?: unknown): Promise<Receipt | undefined> {
    const { slot } = request;
    if (key !== undefined) return this.#inTurn(await keyPlace(request, key));
    return slot && this.#inTurn(this.#slots.of(slot));
  }

  async #inTurn(place: Place): Promise<Receipt> {
    const before = this.#underWay.get(place.key);
    const { promise, resolve } = Promise.withResolvers<undefined>();
    this.#underWay.set(place.key, promise);
    const end = (): void => {
      resolve(undefined);
      if (this.#underWay.get(place.key) === promise) this.#underWay.delete(place.key);
    };
    try {
      await before;
      return await this.#receiptAt(place, end);
    } catch (error) {
      end();
      throw error;
    }
  }

  async #receiptAt(place: Place, end: () => void): Promise<Receipt> {
    const atMs = this.#deps.clock.nowMs();
    let epoch: Epoch | undefined;
    const found = await this.#deps.transactor.run((tx) => {
      epoch = tx.epoch;
      return tx.getParsed(place.key, decodeReceipt);
    });
    let owner: TokenEntry | undefined;
    let countedBytes = 0;
    return {
      former: found && formerOf(place, found),
      admit: (token, isExempt) => {
        if (place.name === undefined) return;
        if (!isExempt) this.#limit.check(token);
        owner = token;
      },
      keep: (tx, answer) => {
        // Since then another node may have done the same request.
        if (tx.epoch !== epoch) throw new StorageError('epoch-lost', 'leadership changed; nothing was written');
        const bytes = this.#keep(tx, place, atMs, answer);
        // Each attempt of a transaction replaces the same record.
        if (owner) this.#limit.add(owner, bytes - countedBytes);
        countedBytes = bytes;
      },
      end,
    };
  }

  /** @returns about how many bytes the record and its expiry index entry take */
  #keep(tx: Transaction, place: Place, atMs: number, answer: object | undefined): number {
    const { by, number, cipherKey, name } = place;
    const text = answer && storableJson(answer);
    const sealed = text ? sealEnvelope(0, cipherKey, nameOf(place), text, this.#deps.random) : undefined;
    const record = encodeReceipt({ by, number, atMs, answer: sealed });
    tx.put(place.key, record);
    if (name !== undefined) tx.put(keyEnds.key(atMs + KEY_LIFE_MS, name), EMPTY);
    return record.length + 2 * place.key.length;
  }
}

/** Undefined for a response that is too large to store, of which only the beginning is serialized. */
function storableJson(response: object): Buffer | undefined {
  let json = '';
  for (const chunk of jsonChunks(response)) {
    json += chunk;
    if (Buffer.byteLength(json) > ANSWER_BYTES_MAX) return undefined;
  }
  return Buffer.from(json);
}

/** What an answer is bound to. */
const nameOf = ({ key, number }: Place): string => `${key}/${String(number)}`;

/** @throws RequestError `bad-request` for a client's key that stands for another request */
function formerOf(place: Place, { by, number, atMs, answer }: StoredReceipt): Former | undefined {
  if (place.name !== undefined && by !== place.by)
    throw badRequest('Idempotency-Key was already used for a different request: use a new key for each request');
  // Left by another session of the standby, or by an earlier request of this one.
  if (by !== place.by || number < place.number) return undefined;
  // A later one has the place: nobody waits for this one any more.
  if (number > place.number || !answer) return { kind: 'unknown' };
  return { kind: 'answered', answer: parseAnswer(openEnvelope(place.cipherKey, nameOf(place), answer)), atMs };
}
