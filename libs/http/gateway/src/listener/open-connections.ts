import { ServerResponse } from 'node:http';
import type { IncomingMessage } from 'node:http';
import type { Socket } from 'node:net';
import type { Serve, ConnectionGate } from '../limits/connection-gate.ts';

type ServeAdmitted = (message: IncomingMessage, response: ServerResponse, gate: ConnectionGate) => void;

/**
 * The HTTP connections of a listener. When it is about to close, each client is told with its next answer to go
 * elsewhere.
 */
export class OpenConnections {
  readonly #bySocket = new Map<Socket, ConnectionGate>();
  #leaving = false;
  #whenEmpty: (() => void) | undefined;

  get count(): number {
    return this.#bySocket.size;
  }

  add(gate: ConnectionGate): void {
    const { socket } = gate;
    this.#bySocket.set(socket, gate);
    socket.once('close', () => {
      this.#bySocket.delete(socket);
      if (this.#bySocket.size === 0) this.#whenEmpty?.();
    });
  }

  /** Undefined once it is closed. */
  of(socket: Socket): ConnectionGate | undefined {
    return this.#bySocket.get(socket);
  }

  /** Has messages of `node:http` served that come through their connection's gate. */
  admitted(serve: ServeAdmitted): Serve {
    return (message, response) => {
      const gate = this.#bySocket.get(message.socket);
      if (!gate?.admit(response)) return;
      if (this.#leaving) response.shouldKeepAlive = false;
      response.on('prefinish', () => gate.sending());
      response.on('close', () => gate.responseClosed());
      serve(message, response, gate);
    };
  }

  /**
   * Has messages served whose clients ask for another protocol. Node does not read such a connection any more: whatever
   * the answer is, it is the last one.
   */
  upgraded(serve: ServeAdmitted) {
    return (message: IncomingMessage, socket: Socket): void => {
      // An error closes it, too. Node has taken its own listener off.
      socket.on('error', () => undefined);
      const gate = this.#bySocket.get(socket);
      const response = new ServerResponse(message);
      if (!gate || !gate.admit(response)) {
        socket.destroy();
        return;
      }
      response.shouldKeepAlive = false;
      response.assignSocket(socket);
      response.once('finish', () => {
        response.detachSocket(socket);
        socket.end(() => socket.destroy());
      });
      serve(message, response, gate);
    };
  }

  /** Ends connections on which nothing is asked. */
  closeResting(): void {
    for (const { isIdle, socket } of this.#bySocket.values()) if (isIdle) socket.destroy();
  }

  /**
   * From now on each answer is the last on its connection (`connection: close`). A connection that rests stays open for
   * a while, since a request may be on its way on it: to close it would lose that.
   *
   * @param waitMs milliseconds
   * @returns when all connections are gone, or the time is over
   */
  sendAway(waitMs: number): Promise<void> {
    this.#leaving = true;
    for (const gate of this.#bySocket.values()) {
      const { response } = gate;
      if (response && !response.headersSent) response.shouldKeepAlive = false;
      gate.drain();
    }
    if (this.#bySocket.size === 0) return Promise.resolve();
    return new Promise((resolve) => {
      const timer = setTimeout(() => this.#whenEmpty?.(), waitMs);
      this.#whenEmpty = () => {
        clearTimeout(timer);
        this.#whenEmpty = undefined;
        resolve();
      };
    });
  }
}
