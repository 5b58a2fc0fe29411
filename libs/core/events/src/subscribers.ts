import { clientNetwork, loopShare } from '@coffer/kernel';
import type { Log } from '@coffer/kernel';
import { tenantOf } from '@coffer/core-records';
import type { Authorized, Authorizer, TokenEntry, TokenStore } from '@coffer/core-api';
import { permits } from '@coffer/core-authorizer';
import { RequestError } from '@coffer/sdk';
import type { NamespaceRef } from '@coffer/sdk';
import type { AppliedBatch } from '@coffer/storage';
import { Backlog } from './backlog.ts';
import { heldPathOf, judgedPathOf } from './event-record.ts';
import type { LiveEvent } from './live-event.ts';
import type { Selection } from './selection.ts';
import { Subscription } from './subscription.ts';
import type { SubscriptionOptions } from './subscription.ts';

/** Somebody who asks to hear of events. */
export interface Asker {
  readonly token: TokenEntry;
  /** After merges. */
  readonly entityId?: string | undefined;
  readonly address: string;
  readonly namespace: NamespaceRef;
  /** Authorizes the request that opened the subscription again. @throws RequestError as `Authorizer.authorize` */
  readonly reauthorize: () => Promise<Authorized>;
  readonly selection: Selection;
}

interface Subscriber extends Asker {
  readonly subscription: Subscription;
}

export interface SubscribersDeps {
  readonly authorizer: () => Pick<Authorizer, 'requireOpen'>;
  readonly tokens: () => Pick<TokenStore, 'keysOf'>;
  readonly log: Log;
}

/** All of a node, and of them those of one holder. */
const SUBSCRIBERS_MAX = 4000;
const HOLDER_MAX = 1000;
/** Of one top-level namespace with those below it, which can create any number of entities. */
const TENANT_MAX = 3000;
/** Each has a filter of his own: after so many others of the event loop have their turn. */
const LOOKS_IN_A_ROW = 64;

/** Those who hear of events at this node. Each is authorized again for each event. */
export class Subscribers {
  readonly #deps: SubscribersDeps;
  readonly #all = new Set<Subscriber>();
  /** By the keys that say whether their tokens are good. */
  readonly #byKey = new Map<string, Set<Subscriber>>();
  readonly #backlog = new Backlog();

  constructor(deps: SubscribersDeps) {
    this.#deps = deps;
  }

  stop(): void {
    for (const { subscription } of [...this.#all]) subscription.end();
  }

  get count(): number {
    return this.#all.size;
  }

  /** @throws RequestError `quota-exceeded` where there are too many already */
  refuseTooMany(asker: Pick<Asker, 'token' | 'entityId' | 'address'>): void {
    const tenant = tenantOf(asker.token.namespace);
    if (
      tenant !== '' &&
      [...this.#all].filter(({ token }) => tenantOf(token.namespace) === tenant).length >= TENANT_MAX
    )
      throw new RequestError(
        'quota-exceeded',
        `too many subscribers: a node allows ${String(TENANT_MAX)} per top-level namespace, including its children`,
        { retryAfterSeconds: 1 },
      );
    const holder = holderOf(asker);
    const own = [...this.#all].filter((other) => holderOf(other) === holder).length;
    if (own < HOLDER_MAX && this.#all.size < SUBSCRIBERS_MAX) return;
    const text =
      `too many subscribers: this node has ${String(this.#all.size)}, of which ${String(own)} belong to this ` +
      'entity or address';
    throw new RequestError(
      'quota-exceeded',
      `${text}; the limits are ${String(SUBSCRIBERS_MAX)} and ${String(HOLDER_MAX)}`,
      { retryAfterSeconds: 1 },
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

  /** Closes the subscriptions of a revoked token at once. The pipeline notices all other changes within a second. */
  applied({ keys }: AppliedBatch): void {
    for (const key of keys)
      for (const { reauthorize, subscription } of this.#byKey.get(key) ?? [])
        // After the caches have heard of the batch.
        Promise.resolve()
          .then(reauthorize)
          .catch(() => subscription.cut());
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
    const { namespace, type } = event.record;
    const { subscription } = subscriber;
    try {
      const path = judgedPathOf(event.record);
      const authorized = await subscriber.reauthorize();
      const isPermitted = [path, heldPathOf(event.record)].every(
        (each) =>
          each === undefined || permits(authorized, { namespace, path: each, operation: 'read', eventType: type }),
      );
      if (isPermitted && (await this.#isOpen(namespace, path))) subscription.take(event);
      if (this.#backlog.isFull) this.#makeRoom();
    } catch (error) {
      if (error instanceof RequestError) return subscription.cut();
      this.#deps.log.warn('a subscriber could not be authorized for an event', { error });
      subscription.miss(1);
    }
  }

  /** An event may come from a namespace below the subscriber's, which has a lock of its own. */
  async #isOpen(namespace: NamespaceRef, path: string): Promise<boolean> {
    try {
      await this.#deps.authorizer().requireOpen({ namespace, path });
      return true;
    } catch (error) {
      if (error instanceof RequestError) return false;
      throw error;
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
}

/** A token without an entity can make any number of others: they are told apart by where they are used. */
const holderOf = ({ token, entityId, address }: Pick<Asker, 'token' | 'entityId' | 'address'>): string =>
  entityId || token.entityId || clientNetwork(address);
