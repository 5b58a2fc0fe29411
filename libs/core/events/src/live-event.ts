import type { EventRecord } from './event-record.ts';
import { encodeEvent } from './event-message.ts';

/** Of an event without its texts, in bytes. */
const OVERHEAD_BYTES = 2000;
/** A letter may take two bytes, and lies in both encoded forms, too. */
const LETTER_BYTES = 4;

/** An event on its way to those who listen: put into words once for all of them. */
export class LiveEvent {
  readonly record: EventRecord;
  /** About what it takes in memory. */
  readonly bytes: number;
  readonly #source: string;
  readonly #index: () => string;
  #json: Uint8Array | undefined;
  #message: Uint8Array | undefined;

  /**
   * @param source of the event: the cluster
   * @param index what `X-Vault-Index` is to be for a read that must see what the event is about; asked once it is
   *   needed
   */
  constructor(record: EventRecord, source: string, index: () => string) {
    this.record = record;
    this.bytes =
      OVERHEAD_BYTES + LETTER_BYTES * Object.values(record.metadata).reduce((sum, { length }) => sum + length, 0);
    this.#source = source;
    this.#index = index;
  }

  /** A CloudEvent in JSON with Vault's members, and a line's end. */
  get json(): Uint8Array {
    return (this.#json ??= Buffer.from(`${JSON.stringify(cloudEvent(this.#indexed(), this.#source))}\n`));
  }

  /** `EventReceived` of Vault's `sdk/logical/event.proto`. */
  get message(): Uint8Array {
    return (this.#message ??= encodeEvent(this.#indexed()));
  }

  #indexed(): EventRecord {
    const { metadata } = this.record;
    return { ...this.record, metadata: { ...metadata, vault_index: this.#index() } };
  }
}

/** Sorted, as Vault's are. */
const sorted = (texts: Readonly<Record<string, string>>): Record<string, string> =>
  Object.fromEntries(Object.entries(texts).sort(([a], [b]) => (a < b ? -1 : 1)));

/** The CloudEvents envelope (specification 1.0) as Vault fills it; `datacontentype` is spelled as there. */
function cloudEvent(event: EventRecord, source: string): Record<string, unknown> {
  const { id, type, timeMs, namespace, metadata, plugin } = event;
  return {
    id,
    source,
    specversion: '1.0',
    type: '*',
    data: {
      event: { id, metadata: sorted(metadata) },
      ...(namespace.path === '' ? {} : { namespace: namespace.path }),
      event_type: type,
      plugin_info: plugin,
    },
    datacontentype: 'application/cloudevents',
    time: new Date(timeMs).toISOString(),
  };
}
