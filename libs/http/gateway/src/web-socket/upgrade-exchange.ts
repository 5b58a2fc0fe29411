import type { IncomingHttpHeaders, IncomingMessage, ServerResponse } from 'node:http';
import { isStreamed } from '@coffer/sdk';
import { sendMessages } from './message-socket.ts';
import { Exchange } from '../exchange.ts';
import type { Answer, ExchangeMeans } from '../exchange.ts';
import type { ConnectionGate } from '../limits/connection-gate.ts';

const SWITCHING = 101;

/** A request for a WebSocket. Any answer but 101 is one like others, and the last on its connection. */
export class UpgradeExchange extends Exchange {
  readonly #message: IncomingMessage;
  readonly #response: ServerResponse;
  readonly #gate: ConnectionGate;
  readonly #means: ExchangeMeans;
  #whenAnswered: ((status: number) => void) | undefined;

  constructor(message: IncomingMessage, response: ServerResponse, gate: ConnectionGate, means: ExchangeMeans) {
    super(message, response, means);
    this.#message = message;
    this.#response = response;
    this.#gate = gate;
    this.#means = means;
  }

  /** Messages cannot pass through another node: where the active one is to answer, the client is sent there. */
  override get headers(): IncomingHttpHeaders {
    return { ...super.headers, 'x-vault-no-request-forwarding': 'true' };
  }

  override whenAnswered(then: (status: number) => void): void {
    this.#whenAnswered = then;
    super.whenAnswered(then);
  }

  override answer(answer: Answer): void {
    const { status, headers, body } = answer;
    // The client may have gone away meanwhile.
    if (status !== SWITCHING || !isStreamed(body) || this.#response.destroyed) {
      super.answer(answer);
      return;
    }
    const { socket } = this;
    this.#response.detachSocket(socket);
    socket.setTimeout(0);
    const type = headers[headers.indexOf('content-type') + 1];
    const form = type === 'application/json' ? 'text' : 'binary';
    sendMessages(this.#message, socket, body, form, this.#means.log, {
      accepted: (leave) => {
        this.#gate.upgrade(leave);
        this.#whenAnswered?.(status);
      },
      waitsForClient: (waits) => (waits ? this.#gate.sending() : this.#gate.working()),
    });
  }
}
