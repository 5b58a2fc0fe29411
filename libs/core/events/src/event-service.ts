import type {
  ActiveNode,
  ChangeFlags,
  EventOrigin,
  EventSender,
  Hooks,
  Namespaces,
  OwnedObject,
  Owners,
} from '@coffer/core-api';
import { isOwnedBy } from '@coffer/core-authorizer';
import { encodeJson } from '@coffer/core-records';
import { isPromise, whenReady } from '@coffer/kernel';
import type { Clock, Log, MaybePromise, Random } from '@coffer/kernel';
import type { MountEvent, NamespaceRef } from '@coffer/sdk';
import type { ParsingBackend, Transaction, Transactor } from '@coffer/storage';
import { Audience } from './audience.ts';
import { EventLog } from './event-log.ts';
import { eventRecord } from './event-record.ts';
import type { EventRecord } from './event-record.ts';
import { changeListeners, readListeners } from './listeners.ts';
import type { Listeners } from './listeners.ts';
import { LiveEvent } from './live-event.ts';
import { missedEvent } from './notice.ts';
import { Subscribers } from './subscribers.ts';
import type { Asker, SubscribersDeps } from './subscribers.ts';
import { WebhookService } from './webhooks/webhook-service.ts';
import type { WebhookServiceDeps } from './webhooks/webhook-service.ts';
import { webhookObject } from './webhooks/webhook-object.ts';

export interface EventServiceDeps extends SubscribersDeps {
  readonly backend: ParsingBackend;
  readonly transactor: Transactor;
  readonly activeNode: ActiveNode;
  readonly hooks: Pick<Hooks, 'secretChanged'>;
  readonly owners: () => Owners;
  readonly namespaces: () => Namespaces;
  readonly clock: Clock;
  readonly random: Random;
  readonly log: Log;
  readonly clusterId: () => string;
  /** See `PartContext`. */
  readonly ownClusterId: () => string | undefined;
  readonly effects?: WebhookServiceDeps['effects'];
  /** See `PartContext.stateToken`. */
  readonly stateToken: (index: number) => string;
}

/**
 * Events of mounts, from the transaction that does what they are about to those who listen: subscribers of any node,
 * webhooks and the `secretChanged` hooks.
 */
export class EventService implements EventSender {
  readonly webhooks: WebhookService;
  readonly random: Random;
  readonly owners: () => Owners;
  readonly namespaces: () => Namespaces;
  readonly #deps: EventServiceDeps;
  readonly #log: EventLog;
  readonly #subscribers: Subscribers;
  readonly #audience: Audience;
  #unfollow: (() => void) | undefined;

  constructor(deps: EventServiceDeps) {
    this.#deps = deps;
    this.random = deps.random;
    this.owners = deps.owners;
    this.namespaces = deps.namespaces;
    this.#subscribers = new Subscribers(deps);
    this.#log = new EventLog({
      ...deps,
      heard: (event, index) => this.#subscribers.hear(this.#live(event, index)),
      missed: (count) => this.#subscribers.miss(count),
    });
    this.#audience = new Audience({
      ...deps,
      isWanted: () => this.#subscribers.count > 0,
      missed: () => this.#subscribers.miss(1),
    });
    // What waits was written before: the newest state holds it.
    const liveEvent = (event: EventRecord): LiveEvent => this.#live(event, deps.backend.appliedIndex());
    this.webhooks = new WebhookService({ ...deps, liveEvent });
  }

  /** How many hear of events at this node. */
  get subscriptions(): number {
    return this.#subscribers.count;
  }

  start(): void {
    this.#unfollow = this.#deps.backend.subscribe((batch) => {
      this.webhooks.applied(batch);
      if (this.#subscribers.count === 0) return;
      this.#subscribers.applied(batch);
      this.#log.applied(batch);
    });
    this.#audience.start();
  }

  stop(): void {
    this.#unfollow?.();
    this.#audience.stop();
    this.#subscribers.stop();
    this.webhooks.deactivate();
  }

  #live(event: EventRecord, index: number): LiveEvent {
    const { clusterId, stateToken } = this.#deps;
    return new LiveEvent(event, `vault://${clusterId()}`, () => stateToken(index));
  }

  send(tx: Transaction, from: EventOrigin, event: MountEvent): MaybePromise<void> {
    return whenReady(readListeners(tx), (listeners) => {
      const followed = event.modified
        ? this.#deps.hooks.secretChanged(tx, { from, event, flags: listeners })
        : undefined;
      return whenReady(followed, () => this.#publish(tx, from, event, listeners));
    });
  }

  async setFlag(tx: Transaction, flag: keyof ChangeFlags): Promise<void> {
    if (!(await readListeners(tx))[flag]) await changeListeners(tx, () => ({ [flag]: true }));
  }

  #publish(tx: Transaction, from: EventOrigin, event: MountEvent, listeners: Listeners): MaybePromise<void> {
    const { subscribedUntilMs, webhooks, selections } = listeners;
    const nowMs = this.#deps.clock.nowMs();
    const hasSubscribers = subscribedUntilMs > nowMs;
    if (!hasSubscribers && webhooks.length === 0) return undefined;
    const record = eventRecord(this.#deps.random.uuid(), nowMs, from, event);
    const bytes = encodeJson(record);
    if (hasSubscribers) this.#log.write(tx, bytes);
    const added = webhooks
      .filter(({ id }) => selections.get(id)?.has(record))
      .map((webhook) => this.webhooks.queue.add(tx, webhook, bytes));
    return added.some(isPromise) ? Promise.all(added).then(() => undefined) : undefined;
  }

  /** Queues `events/missed` for every webhook, after changes that had no events. @throws StorageError */
  async invalidateWebhooks(): Promise<void> {
    const { transactor, random, clock } = this.#deps;
    await transactor.run(async (tx) => {
      for (const webhook of (await readListeners(tx)).webhooks) {
        const event = missedEvent(random.uuid(), clock.nowMs(), webhook.namespace, 1);
        await this.webhooks.queue.add(tx, webhook, encodeJson(event));
      }
    });
  }

  /** See `Hooks.ownedBy`. */
  async *ownedBy(within: NamespaceRef, entityIds?: readonly string[]): AsyncIterable<OwnedObject> {
    for (const { namespace, name, owner } of await this.webhooks.all()) {
      if (owner && namespace.path.startsWith(within.path) && isOwnedBy(owner, entityIds))
        yield { ...webhookObject(namespace, name), owner };
    }
  }

  /** Removes the webhooks of a namespace that is gone. */
  forgetNamespace(tx: Transaction, path: string): MaybePromise<void> {
    return whenReady(readListeners(tx), ({ webhooks }) => {
      const left = webhooks.filter(({ namespace }) => namespace.path !== path);
      return left.length === webhooks.length ? undefined : changeListeners(tx, () => ({ webhooks: left }));
    });
  }

  /**
   * The messages of a new subscriber. He hears of all that is acknowledged after they are first asked for.
   *
   * @param form `json`: CloudEvents; `message`: Vault's message in Protocol Buffers
   * @throws RequestError `quota-exceeded`, and `standby` where the active node cannot be told of him
   */
  async subscribe(asker: Asker, form: 'json' | 'message', signal: AbortSignal): Promise<AsyncIterable<Uint8Array>> {
    this.#subscribers.refuseTooMany(asker);
    await this.#audience.gather(signal);
    const { random, clock, backend } = this.#deps;
    return {
      // The handler may run again, and the client may be gone: nobody has subscribed before.
      [Symbol.asyncIterator]: () =>
        this.#subscribers.add(asker, {
          wordsOf: (event) => event[form],
          noticeOf: (count) =>
            this.#live(missedEvent(random.uuid(), clock.nowMs(), asker.namespace, count), backend.appliedIndex()),
        }),
    };
  }

  setAllowedAddresses(tx: Transaction, allowedAddresses: readonly string[]): Promise<void> {
    return changeListeners(tx, () => ({ allowedAddresses }));
  }
}
