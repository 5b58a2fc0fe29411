import { encodeJson, keyPages } from '@coffer/core-records';
import { whenReady } from '@coffer/kernel';
import type { Clock, MaybePromise, Random } from '@coffer/kernel';
import type { ParsingBackend, Transaction, Transactor } from '@coffer/storage';
import { parseEvent } from '../event-record.ts';
import type { EventRecord } from '../event-record.ts';
import { missedEvent } from '../notice.ts';
import type { Webhook } from './webhook.ts';

const WAITING = 'core/events/waiting/';
/** Events that wait for one webhook, roughly: one notice stands for those that come beyond. */
export const WAITING_MAX = 10_000;
/** Keys of such notices end with it. */
const GAP = '-missed';
/** Of a webhook that is gone. */
const REMOVED_AT_ONCE = 500;
const DIGITS = 16;

export interface WebhookQueueDeps {
  readonly backend: Pick<ParsingBackend, 'getParsed' | 'keys'>;
  readonly transactor: Transactor;
  readonly clock: Pick<Clock, 'nowMs'>;
  readonly random: Pick<Random, 'uuid'>;
}

/** An event that waits, by its key. */
export interface Waiting {
  readonly key: string;
  readonly event: EventRecord;
}

const placeOf = (webhookId: string): string => `${WAITING}${webhookId}/`;
const numbered = (value: number): string => String(value).padStart(DIGITS, '0');
const isGap = (key: string): boolean => key.endsWith(GAP);
const missedIn = (notice: EventRecord | undefined): number => Number(notice?.metadata.count ?? 0);

/** The webhook whose events a key is of; undefined for other keys. */
export const webhookOfKey = (key: string): string | undefined =>
  key.startsWith(WAITING) ? key.slice(WAITING.length, key.indexOf('/', WAITING.length)) : undefined;

/**
 * Events that wait for webhooks, in the store: the next active node goes on with them. So does the notice of those that
 * had no room. Only what is committed counts: transactions are refused, and run again.
 */
export class WebhookQueue {
  readonly #deps: WebhookQueueDeps;
  /** Nodes without others lead under one epoch for ever: what waits since their last start keeps its keys. */
  readonly #sinceMs: number;
  #next = 0;
  /** How many wait, by webhook, as far as this node knows. */
  readonly #counts = new Map<string, number>();
  /** By webhook: the key of the notice that counts what has no room now. */
  readonly #gaps = new Map<string, string>();
  /** How many events a transaction has brought so far: by webhook, and by the key of a notice. */
  readonly #brought = new WeakMap<Transaction, Map<string, number>>();
  /** Batches name keys alone: these are deleted, all others are new. */
  readonly #going = new Set<string>();

  constructor(deps: WebhookQueueDeps) {
    this.#deps = deps;
    this.#sinceMs = deps.clock.nowMs();
  }

  add(tx: Transaction, webhook: Pick<Webhook, 'id' | 'namespace'>, event: Uint8Array): MaybePromise<void> {
    const { id } = webhook;
    if (this.waiting(id) + this.#bring(tx, id) > WAITING_MAX) return this.#miss(tx, webhook);
    this.#gaps.delete(id);
    return tx.put(this.#nextKey(tx, id), event);
  }

  #miss(tx: Transaction, { id, namespace }: Pick<Webhook, 'id' | 'namespace'>): MaybePromise<void> {
    const { backend, clock, random } = this.#deps;
    const key = this.#gaps.get(id) ?? this.#nextKey(tx, id) + GAP;
    this.#gaps.set(id, key);
    // Read beside the transaction: writers must not wait for each other. Those at the same time count as one.
    return whenReady(backend.getParsed(key, parseEvent), (before) => {
      const count = missedIn(before) + this.#bring(tx, key);
      tx.put(key, encodeJson(missedEvent(random.uuid(), clock.nowMs(), namespace, count)));
    });
  }

  /** Counts one more. @returns how many the transaction has brought */
  #bring(tx: Transaction, what: string): number {
    const brought = this.#brought.get(tx) ?? new Map<string, number>();
    const count = (brought.get(what) ?? 0) + 1;
    this.#brought.set(tx, brought.set(what, count));
    return count;
  }

  /** Keys grow from event to event, and from one active node to the next. */
  #nextKey({ epoch = 0 }: Transaction, webhookId: string): string {
    return placeOf(webhookId) + [epoch, this.#sinceMs, this.#next++].map(numbered).join('-');
  }

  /** Called with each key of a webhook that was written or deleted, while this node leads. */
  applied(webhookId: string, key: string): void {
    if (isGap(key)) return;
    this.#counts.set(webhookId, Math.max(0, this.waiting(webhookId) + (this.#going.has(key) ? -1 : 1)));
  }

  /** Another node leads: what this one knows gets old. */
  forget(): void {
    this.#counts.clear();
    this.#gaps.clear();
  }

  waiting(webhookId: string): number {
    return this.#counts.get(webhookId) ?? 0;
  }

  /** How many events had no room, at least, of which the receiver does not know yet. */
  async missed(webhookId: string): Promise<number> {
    let missed = 0;
    for (const key of (await this.#keys(webhookId)).filter(isGap))
      missed += missedIn(await this.#deps.backend.getParsed(key, parseEvent));
    return missed;
  }

  /** Counts what is in the store: another node may have written it. */
  async count(webhookId: string): Promise<void> {
    this.#setCount(webhookId, await this.#keys(webhookId));
  }

  #setCount(webhookId: string, keys: readonly string[]): void {
    this.#counts.set(webhookId, keys.filter((key) => !isGap(key)).length);
  }

  /** The oldest ones. Where these are all, they are counted anew, too. */
  async oldest(webhookId: string, limit: number): Promise<readonly Waiting[]> {
    const keys = await this.#keys(webhookId, { limit });
    if (keys.length < limit) this.#setCount(webhookId, keys);
    // A notice that is on its way counts no more.
    if (keys.includes(this.#gaps.get(webhookId) ?? '')) this.#gaps.delete(webhookId);
    const found = await Promise.all(
      keys.map(async (key) => ({ key, event: await this.#deps.backend.getParsed(key, parseEvent) })),
    );
    return found.flatMap(({ key, event }) => (event ? [{ key, event }] : []));
  }

  async remove(keys: readonly string[]): Promise<void> {
    if (keys.length === 0) return;
    for (const key of keys) this.#going.add(key);
    try {
      await this.#deps.transactor.run((tx) => {
        for (const key of keys) tx.delete(key);
      });
    } finally {
      for (const key of keys) this.#going.delete(key);
    }
  }

  /** Of a webhook that is gone. */
  async clear(webhookId: string): Promise<void> {
    for await (const keys of keyPages(this.#deps.backend, placeOf(webhookId), REMOVED_AT_ONCE)) await this.remove(keys);
    this.#counts.delete(webhookId);
    this.#gaps.delete(webhookId);
  }

  /** Webhooks for which something waits, whether they are still there or not. */
  async ids(): Promise<readonly string[]> {
    const found: string[] = [];
    for (let from = WAITING; ;) {
      const [key] = await this.#deps.backend.keys({ from, to: `${WAITING.slice(0, -1)}0`, limit: 1 });
      const id = key === undefined ? undefined : webhookOfKey(key);
      if (id === undefined) return found;
      found.push(id);
      from = `${placeOf(id).slice(0, -1)}0`;
    }
  }

  async #keys(webhookId: string, page: { readonly limit?: number } = {}): Promise<readonly string[]> {
    const place = placeOf(webhookId);
    return this.#deps.backend.keys({ from: place, to: `${place.slice(0, -1)}0`, ...page });
  }
}
