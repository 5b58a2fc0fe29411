import type { Clock, Log } from '@coffer/kernel';
import { AccessFailure } from '@coffer/workload-access';
import type { WorkloadLogin, WorkloadSessions } from '@coffer/workload-access';
import type { Place } from '../cluster/cluster.ts';

/** Each is a connection, to a server that the author of a resource names. */
const SUBSCRIPTIONS_MAX = 1000;
const MESSAGE_BYTES_MAX = 32 * 1024;
/** Events within this time make one read, however many a server sends. */
const GATHER_MS = 1000;
/** A connection to a machine that is gone looks like one on which nothing happens. */
const LIFE_MS = 600_000;
const INDEX = /"vault_index":\s*"([\w+/=-]{1,512})"/;

interface Subscription {
  /** Login and path. */
  readonly subject: string;
  readonly ending: AbortController;
  /** Of the newest event that no read has asked for yet. */
  index?: string | undefined;
  isLookDue?: boolean;
}

const keyOf = ({ namespace, name }: Place): string => `${namespace}/${name}`;

/** Hears from servers when the secrets of resources change. */
export class Subscriptions {
  readonly #sessions: WorkloadSessions;
  readonly #wake: (place: Place) => void;
  readonly #clock: Clock;
  readonly #log: Log;
  readonly #all = new Map<string, Subscription>();

  /** @param wake has a resource looked at: its secret has changed, or its subscription has broken off */
  constructor(sessions: WorkloadSessions, wake: (place: Place) => void, clock: Clock, log: Log) {
    this.#sessions = sessions;
    this.#wake = wake;
    this.#clock = clock;
    this.#log = log;
  }

  /** Subscribes, unless that is done. No change is missed once it resolves. @throws AccessFailure */
  async follow(place: Place, login: WorkloadLogin, path: string): Promise<void> {
    const subject = JSON.stringify([login, path]);
    if (this.#all.get(keyOf(place))?.subject === subject) return;
    this.end(place);
    if (this.#all.size >= SUBSCRIPTIONS_MAX)
      throw new AccessFailure(
        'unavailable',
        `the operator has reached its limit of ${String(SUBSCRIPTIONS_MAX)} event subscriptions`,
      );
    const subscription = { subject, ending: new AbortController() };
    this.#all.set(keyOf(place), subscription);
    const opened = Promise.withResolvers<void>();
    const listening = this.#listen(place, subscription, login, path, opened.resolve);
    try {
      await Promise.race([opened.promise, listening]);
    } catch (error) {
      this.end(place);
      throw error;
    }
    void listening
      .catch((error: unknown) => this.#log.info('an event subscription was interrupted', { ...place, error }))
      .then(() => {
        if (this.#all.get(keyOf(place)) !== subscription) return;
        this.end(place);
        this.#wakeSoon(place, subscription);
      });
  }

  /** Headers by which a read sees the change that was told last, on whichever node. Given once. */
  takeHeaders(place: Place): Readonly<Record<string, string>> {
    const subscription = this.#all.get(keyOf(place));
    if (!subscription?.index) return {};
    const { index } = subscription;
    subscription.index = undefined;
    return { 'X-Vault-Index': index };
  }

  end(place: Place): void {
    this.#all.get(keyOf(place))?.ending.abort();
    this.#all.delete(keyOf(place));
  }

  stop(): void {
    for (const { ending } of this.#all.values()) ending.abort();
    this.#all.clear();
  }

  async #listen(
    place: Place,
    subscription: Subscription,
    login: WorkloadLogin,
    path: string,
    onOpen: () => void,
  ): Promise<void> {
    const query = { json: 'true', filter: `data_path == ${JSON.stringify(path)}` };
    const onMessage = (message: Buffer): void => {
      subscription.index = INDEX.exec(message.toString('utf8'))?.[1];
      this.#wakeSoon(place, subscription);
    };
    const { ending } = subscription;
    const cancelEnd = this.#clock.after(LIFE_MS, () => ending.abort());
    try {
      const receiver = { onMessage, onOpen, messageBytesMax: MESSAGE_BYTES_MAX, signal: ending.signal };
      await this.#sessions.listen(login, { method: 'GET', path: 'sys/events/subscribe/kv*', query }, receiver);
    } finally {
      cancelEnd();
    }
  }

  #wakeSoon(place: Place, subscription: Subscription): void {
    if (subscription.isLookDue) return;
    subscription.isLookDue = true;
    this.#clock.after(GATHER_MS, () => {
      subscription.isLookDue = false;
      this.#wake(place);
    });
  }
}
