import type { Log, LogGate } from '@coffer/kernel';
import { AssertionFailure } from '@coffer/kernel';
import type { Connection } from './connection.ts';
import { failureHead, idHead, readForwardFrame } from './forward-frames.ts';
import type { FailureCode } from './forward-frames.ts';
import { FrameType } from './frame.ts';
import { ProtocolError } from './protocol-error.ts';
import { NO_BYTES } from './send-queue.ts';

export type ForwardHandler = (payload: Uint8Array, from: string, signal: AbortSignal) => Promise<Uint8Array>;

/** Answers that wait for a slow reader; beyond it no further requests are read from it. */
const UNREAD_BYTES_MAX = 8 * 1024 * 1024;
/**
 * Answers that were under way still add to them. Beyond this a long one is dropped, and its call fails. The connection
 * stays: any client can ask for many long answers at once, and all others share it.
 */
const UNREAD_BYTES_END = 64 * 1024 * 1024;
/** Up to this, the number of requests under way bounds answers. */
const SHORT_ANSWER_BYTES = 64 * 1024;

/** What requests are served with; shared by all connections. */
export interface ForwardService {
  readonly handlers: ReadonlyMap<string, ForwardHandler>;
  readonly requestsMax: number;
  /** Payloads of requests under way beyond which no further ones are read from a connection. */
  readonly inFlightBytesMax: number;
  readonly log: Log;
  /** What a peer can bring about at will is logged now and then. */
  readonly gate: LogGate;
}

/** The node at the other end, as its hello introduced it. */
export interface ForwardPeer {
  readonly nodeId: string;
  readonly payloadBytesMax: number;
}

/**
 * Serves the requests of one connection, all at once up to the bound that its hello announced, answering each when it
 * is done. When the connection ends, what is under way is cancelled.
 */
export function serveForward(
  connection: Connection,
  from: ForwardPeer,
  service: ForwardService,
  payloadBytesMax: number,
): void {
  const served = new ServedConnection(connection, from, service);
  connection.handOver(
    {
      onFrame: (type, bytes) => served.onFrame(type, bytes),
      onClose: () => served.cancelAll(),
      onDrained: () => served.goOn(),
    },
    payloadBytesMax,
  );
}

class ServedConnection {
  readonly #connection: Connection;
  readonly #from: ForwardPeer;
  readonly #service: ForwardService;
  readonly #underWay = new Map<number, { readonly controller: AbortController; readonly bytes: number }>();
  #underWayBytes = 0;
  #isHeldUp = false;

  constructor(connection: Connection, from: ForwardPeer, service: ForwardService) {
    this.#connection = connection;
    this.#from = from;
    this.#service = service;
  }

  /** @throws ProtocolError for what a peer must not send */
  onFrame(type: number, bytes: Uint8Array): void {
    const frame = readForwardFrame(type, bytes);
    if (frame.kind === 'request') this.#onRequest(frame.id, frame.name, frame.payload);
    else if (frame.kind === 'cancel') this.#underWay.get(frame.id)?.controller.abort();
    else throw new ProtocolError('unexpected response on an incoming connection');
  }

  cancelAll(): void {
    for (const { controller } of this.#underWay.values()) controller.abort();
  }

  /** Reads on where it stopped, once there is room for half of what may be held. */
  goOn(): void {
    if (!this.#isHeldUp || !this.#fits(0.5)) return;
    this.#isHeldUp = false;
    this.#connection.resume();
  }

  #holdUp(): void {
    if (this.#isHeldUp || this.#fits(1)) return;
    this.#isHeldUp = true;
    this.#connection.pause();
  }

  /** @param share of the bounds, from 0 to 1 */
  #fits(share: number): boolean {
    return (
      this.#connection.queuedBytes <= UNREAD_BYTES_MAX * share &&
      this.#underWayBytes <= this.#service.inFlightBytesMax * share
    );
  }

  #onRequest(id: number, kind: string, payload: Uint8Array): void {
    const { handlers, requestsMax } = this.#service;
    if (this.#underWay.has(id)) throw new ProtocolError('duplicate request ID');
    if (this.#underWay.size >= requestsMax) throw new ProtocolError('too many concurrent requests');
    const handler = handlers.get(kind);
    if (handler === undefined) {
      this.#fail(id, 'unknown-kind');
      return;
    }
    const controller = new AbortController();
    this.#underWay.set(id, { controller, bytes: payload.length });
    this.#underWayBytes += payload.length;
    this.#holdUp();
    run(handler, payload, this.#from.nodeId, controller.signal).then(
      (response) => {
        if (response.length + 4 > this.#from.payloadBytesMax) this.#fail(id, 'too-long');
        else if (this.#hasNoRoomFor(response)) this.#drop(id);
        else this.#answer(id, FrameType.response, idHead(id), response);
      },
      (error: unknown) => this.#handlerFailed(id, kind, controller.signal.aborted, error),
    );
  }

  #hasNoRoomFor({ length }: Uint8Array): boolean {
    return length > SHORT_ANSWER_BYTES && this.#connection.queuedBytes > UNREAD_BYTES_END;
  }

  #drop(id: number): void {
    const { gate, log } = this.#service;
    const { nodeId } = this.#from;
    this.#fail(id, 'failed');
    if (gate.opens(`${nodeId} dropped`))
      log.warn('dropping large responses: too many are queued for a node', { to: nodeId });
  }

  #handlerFailed(id: number, kind: string, isCancelled: boolean, error: unknown): void {
    const { gate, log } = this.#service;
    const { nodeId } = this.#from;
    this.#fail(id, isCancelled ? 'cancelled' : 'failed');
    if (error instanceof AssertionFailure) throw error;
    if (!isCancelled && gate.opens(`${nodeId} ${kind}`))
      log.error('a forwarded request failed', { from: nodeId, kind, error });
  }

  #fail(id: number, code: FailureCode): void {
    this.#answer(id, FrameType.failure, failureHead(id, code), NO_BYTES);
  }

  #answer(id: number, type: number, head: Uint8Array, body: Uint8Array): void {
    this.#underWayBytes -= this.#underWay.get(id)?.bytes ?? 0;
    this.#underWay.delete(id);
    this.#connection.send(type, head, body);
    this.#holdUp();
    this.goOn();
  }
}

/** A handler that throws before its first await fails like any other. */
async function run(
  handler: ForwardHandler,
  payload: Uint8Array,
  from: string,
  signal: AbortSignal,
): Promise<Uint8Array> {
  return await handler(payload, from, signal);
}
