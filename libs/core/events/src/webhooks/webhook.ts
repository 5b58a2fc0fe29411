import type { Owner } from '@coffer/core-api';
import type { Receiver } from '@coffer/http-client';
import type { NamespaceRef } from '@coffer/sdk';
import type { EventRecord } from '../event-record.ts';
import type { Wish } from '../selection.ts';

/** A receiver of events, as it is stored. */
export interface Webhook extends Receiver {
  /** A UUID: one that is made again under the same name begins anew. */
  readonly id: string;
  readonly name: string;
  readonly namespace: NamespaceRef;
  /** Optional in stored records. */
  readonly owner?: Owner | undefined;
  readonly wish: Wish;
  /** The cluster that sends; left out where the storage knows none: then each does that has the state. */
  readonly cluster?: string;
}

/** What became of the events of a webhook, as the active node knows it. */
export interface WebhookState {
  /** Events that wait. */
  readonly waiting: number;
  /** In milliseconds since 1970; undefined where there was none since this node leads. */
  readonly deliveredMs?: number | undefined;
  /** What went wrong last; undefined where the last attempt went well. */
  readonly fault?: string | undefined;
  readonly attempts: number;
}

/** One attempt to deliver an event. */
export interface Delivery {
  readonly event: EventRecord;
  /** When the attempt ended, in milliseconds since 1970. */
  readonly timeMs: number;
  /** Undefined if the receiver accepted the event. */
  readonly error?: string;
}
