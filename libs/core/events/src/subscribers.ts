import { clientNetwork, loopShare } from '@coffer/kernel';
import type { CancelTimer, Clock, Log } from '@coffer/kernel';
import type { NamespaceTree, PolicyStore, TokenEntry, TokenStore } from '@coffer/core-api';
import { RequestError } from '@coffer/sdk';
import type { NamespaceRef } from '@coffer/sdk';
import type { AppliedBatch, Transactor } from '@coffer/storage';
import { Backlog } from './backlog.ts';
import { judgedPathOf } from './event-record.ts';
import type { LiveEvent } from './live-event.ts';
import type { Selection } from './selection.ts';
import { Subscription } from './subscription.ts';
import type { SubscriptionOptions } from './subscription.ts';

/** Somebody who asks to hear of events. */
export interface Asker {
  readonly token: TokenEntry;
  readonly address: string;
  readonly namespace: NamespaceRef;
  /** The path that was asked: the token's policies have to grant it for as long as it lasts. */
  readonly path: string;
  readonly selection: Selection;
}

interface Subscriber extends Asker {
  readonly subscription: Subscription;
}

export interface SubscribersDeps {
  readonly transactor: Transactor;
  readonly tokens: () => Pick<TokenStore, 'keysOf' | 'stillGood'>;
  readonly policies: () => Pick<PolicyStore, 'aclFor'>;
  readonly namespaces: () => Pick<NamespaceTree, 'refuseClosed'>;
  readonly clock: Clock;
  readonly log: Log;
}

/** All of a node, and of them those of one holder. */
const SUBSCRIBERS_MAX = 4000;
const HOLDER_MAX = 1000;
/** How often all are judged again, in milliseconds: time ends tokens, and operators lock namespaces. */
const REVIEW_MS = 5000;
/** Each has a filter of his own: after so many others of the event loop have their turn. */
const LOOKS_IN_A_ROW = 64;

/** Those who hear of events at this node. What they may hear is judged for each event. */
export class Subscribers {
  readonly #deps: SubscribersDeps;
  readonly #all = new Set<Subscriber>();
  /** By the keys that say whether their tokens are good. */
  readonly #byKey = new Map<string, Set<Subscriber>>();
  /** Those who are being judged again, and whether they stay: until then they hear nothing more. */
  readonly #judged = new Map<Subscriber, Promise<boolean>>();
  readonly #backlog = new Backlog();
  #stopReviews: CancelTimer | undefined;

  constructor(deps: SubscribersDeps) {
    this.#deps = deps;
  }

  start(): void {
    this.#stopReviews = this.#deps.clock.every(REVIEW_MS, () => this.#review(this.#all));
  }

  stop(): void {
    this.#stopReviews?.();
    for (const { subscription } of [...this.#all]) subscription.end();
  }

  get count(): number {
    return this.#all.size;
  }

  /** @throws RequestError `quota-exceeded` where there are too many already */
  refuseTooMany(asker: Pick<Asker, 'token' | 'address'>): void {
    const holder = holderOf(asker);
    const own = [...this.#all].filter((other) => holderOf(other) === holder).length;
    if (own < HOLDER_MAX && this.#all.size < SUBSCRIBERS_MAX) return;
    const text = `this node has ${String(this.#all.size)} subscribers already, ${String(own)} of them of this entity, or from this address without one`;
    throw new RequestError(
      'quota-exceeded',
      `${text}: expected at most ${String(SUBSCRIBERS_MAX)} and ${String(HOLDER_MAX)}`,
    );
  }

  add(asker: Asker, options: Omit<SubscriptionOptions, 'closed' | 'backlog'>): Subscription {
    const subscription = new Subscription({
      ...options,
      backlog: this.#backlog,
      closed: () => this.#remove(subscriber),
    });
    const subscriber: Subscriber = { ...asker, subscription };
    this.#all.add(subscriber);
    for (const key of this.#deps.tokens().keysOf(asker.token)) {
      const same = this.#byKey.get(key) ?? new Set();
      this.#byKey.set(key, same.add(subscriber));
    }
    return subscription;
  }

  #remove(subscriber: Subscriber): void {
    this.#all.delete(subscriber);
    for (const key of this.#deps.tokens().keysOf(subscriber.token)) {
      const same = this.#byKey.get(key);
      same?.delete(subscriber);
      if (same?.size === 0) this.#byKey.delete(key);
    }
  }

  /** Called with each batch, before anybody hears of what is behind it. */
  applied({ keys }: AppliedBatch): void {
    if (this.#byKey.size === 0) return;
    for (const key of keys) {
      const touched = this.#byKey.get(key);
      if (touched) this.#review(touched);
    }
  }

  /** Tells an event to those who want it and may hear it. Never rejects. */
  async hear(event: LiveEvent): Promise<void> {
    const waits: Promise<void>[] = [];
    let looked = 0;
    for (const subscriber of this.#all) {
      if (++looked % LOOKS_IN_A_ROW === 0) await loopShare();
      if (subscriber.selection.has(event.record)) waits.push(this.#tell(subscriber, event));
    }
    await Promise.all(waits);
  }

  async #tell(subscriber: Subscriber, event: LiveEvent): Promise<void> {
    const { record } = event;
    const { subscription, token, address } = subscriber;
    try {
      if ((await this.#judged.get(subscriber)) === false) return;
      const acl = await this.#deps.policies().aclFor(token, address);
      if (acl.maySubscribe(record.namespace, judgedPathOf(record), record.type)) subscription.take(event);
      if (this.#backlog.isFull) this.#makeRoom();
    } catch (error) {
      this.#deps.log.warn('whether a subscriber may hear of an event could not be judged', { error });
      subscription.miss(1);
    }
  }

  /** Drops the events that wait for the holder who has the most, and so on. */
  #makeRoom(): void {
    const holders = [...Map.groupBy(this.#all, holderOf).values()].map((own) => ({
      own,
      bytes: own.reduce((sum, { subscription }) => sum + subscription.waitingBytes, 0),
    }));
    for (const { own } of holders.sort((one, other) => other.bytes - one.bytes)) {
      if (!this.#backlog.isFull) return;
      for (const { subscription } of own) subscription.dropWaiting();
    }
  }

  miss(count: number): void {
    for (const { subscription } of this.#all) subscription.miss(count);
  }

  /** Ends the subscriptions whose tokens are good no more, or may not subscribe. */
  #review(subscribers: Iterable<Subscriber>): void {
    for (const subscriber of subscribers) {
      const judged = this.#isWelcome(subscriber).catch((error: unknown) => {
        this.#deps.log.warn('a subscriber could not be judged, and is sent away', { error });
        return false;
      });
      this.#judged.set(subscriber, judged);
      void judged.then((isWelcome) => {
        if (this.#judged.get(subscriber) === judged) this.#judged.delete(subscriber);
        if (!isWelcome) subscriber.subscription.cut();
      });
    }
  }

  async #isWelcome({ token, address, namespace, path }: Subscriber): Promise<boolean> {
    const { transactor, tokens, policies, namespaces } = this.#deps;
    // All others have to hear first of what was written.
    await Promise.resolve();
    if (!(await transactor.attempt((tx) => tokens().stillGood(tx, token)))) return false;
    const acl = await policies().aclFor(token, address);
    if (!acl.decide(namespace, path, 'read', {}, undefined).allowed) return false;
    try {
      await namespaces().refuseClosed({ namespace, path });
      return true;
    } catch (error) {
      if (error instanceof RequestError) return false;
      throw error;
    }
  }
}

/** A token without an entity can make any number of others: they are told apart by where they are used. */
const holderOf = ({ token, address }: Pick<Asker, 'token' | 'address'>): string =>
  token.entityId || clientNetwork(address);
