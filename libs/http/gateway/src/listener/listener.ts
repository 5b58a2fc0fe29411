import { createServer as createHttpServer } from 'node:http';
import type { IncomingMessage, Server, ServerResponse } from 'node:http';
import { Server as HttpsServer, createServer as createHttpsServer } from 'node:https';
import type { ServerOptions } from 'node:https';
import { createServer as createNetServer } from 'node:net';
import type { Server as NetServer, Socket } from 'node:net';
import { Handshakes, ONE_PIECE } from '@coffer/handshakes';
import { LONGEST_TIMER_MS, clientNetwork, systemClock } from '@coffer/kernel';
import { Arrivals } from './arrivals.ts';
import { GatewayLimits } from '../limits/gateway-limits.ts';
import { drain } from '../request/incoming-body.ts';
import { HEAD_BYTES_MAX } from '@coffer/kernel/message-framer';
import type { Doubt } from '@coffer/kernel/message-framer';
import { listen } from './listen.ts';
import type { ListenerOptions } from './listener-options.ts';
import { OpenConnections } from './open-connections.ts';
import { writeInChunks } from '../limits/chunked-writes.ts';
import { ProxyFront } from './proxy-front.ts';
import { MISSING_HOST, UNKNOWN_EXPECTATION, answerRefusal, refusal } from '../response/refusals.ts';
import type { RequestHandler } from '../request-handler.ts';
import { normalizeRequest, originForm } from '../request/normalize-request.ts';
import { isApiTarget } from '../request/request-path.ts';
import { STRICT_TRANSPORT } from '../response/response-headers.ts';
import { askingFor, withOneHandshake, withTicketKeys } from '../tls/tls-options.ts';
import { ConnectionGate } from '../limits/connection-gate.ts';
import type { Serve, ServeClient } from '../limits/connection-gate.ts';
import { isProbePath } from '../limits/health-probe.ts';

/** How often connections are looked at for timeouts, in milliseconds. */
const CHECK_MS = 1000;
/** A client that takes nothing of its answer for so long is given up, in milliseconds. */
const SILENCE_MS_MAX = 60_000;

/** One address on which the API is served. */
export class Listener {
  readonly #server: Server;
  /** The same, but that it asks clients for certificates; undefined where that is never, or always, done. */
  readonly #asking: Server | undefined;
  readonly #options: ListenerOptions;
  /** Accepts connections, and reads nothing: the HTTP server gets them when the read throttle allows. */
  readonly #acceptor: NetServer;
  /** Undefined: plain HTTP. */
  readonly #handshakes: Handshakes | undefined;
  readonly #arrivals: Arrivals;
  readonly #connections = new OpenConnections();
  readonly #limits: GatewayLimits;
  readonly #handler: RequestHandler;

  /**
   * @param fallback answers what is not below `/v1/` (UI, documentation)
   * @param limits those that all listeners of the node share
   */
  constructor(handler: RequestHandler, fallback: ServeClient, options: ListenerOptions, limits = new GatewayLimits()) {
    this.#options = options;
    this.#handler = handler;
    this.#limits = limits;
    this.#arrivals = new Arrivals(limits.connections, options.tls !== undefined);
    const serve = this.#connections.admitted((message, response, client) => {
      normalizeRequest(message);
      if (!client.trusted && isProbePath(message.url ?? '')) limits.admission.probeReceived(client.household);
      if (options.writeTimeoutMs > 0) endAfter(response, options.writeTimeoutMs);
      if (message.headers.host === undefined && message.httpVersion === '1.1') answerRefusal(response, MISSING_HOST);
      else if (isApiTarget(message.url ?? '')) this.#serveApi(message, response, client);
      else {
        response.setHeader(STRICT_TRANSPORT.name, STRICT_TRANSPORT.value);
        options.responseHeaders?.addTo(response);
        // The rest of the body has no reader and must not come in for ever.
        response.once('finish', () => {
          if (!message.complete) drain(message, systemClock);
        });
        response.once('prefinish', () => limits.bodies.trackResponse(response, response.writableLength));
        if (message.method === 'OPTIONS' && message.url === '*') response.end();
        else fallback(message, response, client);
      }
    });
    const tls = options.tls && withTicketKeys(options.tls);
    this.#server = this.#createServer(serve, tls);
    if (tls && !tls.requestCert && handler.mayAskForCertificates)
      this.#asking = this.#createServer(serve, askingFor(tls));
    const begin = (socket: Socket): void => this.#shakeHands(socket);
    const handshakes = options.tls && new Handshakes(begin, limits.admission, options.headerTimeoutMs);
    this.#handshakes = handshakes;
    const front =
      options.proxyProtocol &&
      new ProxyFront((socket) => this.#handOn(socket), options.proxyProtocol, options.headerTimeoutMs);
    const accept = (socket: Socket): void => {
      limits.admission.accepts.connectionAccepted();
      this.#arrivals.accept(socket);
      this.#whenHeard(socket, () => (front ? front.accept(socket) : this.#handOn(socket)));
    };
    // A client may close its half after the request; TLS has an end of its own.
    const sockets = { pauseOnConnect: true, allowHalfOpen: !options.tls, highWaterMark: ONE_PIECE };
    this.#acceptor = createNetServer(sockets, accept);
    for (const server of this.#servers) server.on(this.#event, (socket: Socket) => this.#enter(socket, front));
  }

  /** Of a connection on which HTTP comes next. */
  get #event(): 'secureConnection' | 'connection' {
    return this.#options.tls ? 'secureConnection' : 'connection';
  }

  /** Whether `#asking` has the next connection. */
  get #asksForCertificates(): boolean {
    return this.#asking !== undefined && this.#handler.wantsCertificates;
  }

  get #servers(): readonly Server[] {
    return this.#asking ? [this.#server, this.#asking] : [this.#server];
  }

  #createServer(serve: Serve, tls: ServerOptions | undefined): Server {
    const options = this.#options;
    const limits = {
      headersTimeout: options.headerTimeoutMs,
      keepAliveTimeout: options.idleTimeoutMs,
      maxHeaderSize: HEAD_BYTES_MAX,
      // The body has a time limit of its own (HandlerOptions): an upload that is streamed may take longer.
      requestTimeout: 0,
      connectionsCheckingInterval: CHECK_MS,
      // What Node answers by itself would pass the gate by.
      requireHostHeader: false,
      // A stream that nobody reads takes a part of the time that a request needs.
      optimizeEmptyRequests: true,
      shouldUpgradeCallback: (message: IncomingMessage) =>
        wantsWebSocket(message) && isApiTarget(originForm(message.url ?? '')),
    };
    const server = tls
      ? createHttpsServer({ ...limits, handshakeTimeout: options.headerTimeoutMs, ...withOneHandshake(tls) }, serve)
      : createHttpServer(limits, serve);
    if (tls) this.#limits.certificates.open(server, tls.requestCert === true);
    // Otherwise Node ends a half-closed connection before its last request has begun: `#enter` does it a little later.
    Object.assign(server, { httpAllowHalfOpen: true });
    server.timeout = SILENCE_MS_MAX;
    server.on('timeout', (socket: Socket) => {
      // While an answer is worked on, the client is silent with good reason.
      if (!this.#connections.of(socket)?.response || socket.writableLength > 0) socket.destroy();
    });
    const upgrade = this.#connections.upgraded((message, response, gate) => {
      normalizeRequest(message);
      const { means } = this.#handler;
      // With the first request for a WebSocket: a node without subscribers starts sooner.
      import('../web-socket/upgrade-exchange.ts').then(
        ({ UpgradeExchange }) => {
          if (response.destroyed) return;
          this.#handler.serve(new UpgradeExchange(message, response, gate, means), gate);
        },
        (error: unknown) => {
          means.log.error('failed to serve a WebSocket request', { error });
          response.writeHead(500).end();
        },
      );
    });
    server.on('upgrade', (message: IncomingMessage) => upgrade(message, message.socket));
    server.on(
      'checkExpectation',
      this.#connections.admitted((_, response) => answerRefusal(response, UNKNOWN_EXPECTATION)),
    );
    server.on('clientError', (error: NodeJS.ErrnoException, socket: Socket) => this.#refuse(socket, error.code));
    return server;
  }

  /** Requests of authenticated connections begin in batches. The work of others is timed in the turn that it got. */
  #serveApi(message: IncomingMessage, response: ServerResponse, gate: ConnectionGate): void {
    const serve = (): void => {
      if (!gate.socket.destroyed) this.#handler.handle(message, response, gate);
    };
    if (gate.trusted) this.#limits.batches.join(gate.household, serve);
    else serve();
  }

  #shakeHands(socket: Socket): void {
    const asking = this.#asksForCertificates ? this.#asking : undefined;
    this.#limits.certificates.shakeHands(socket, asking ?? this.#server);
  }

  /**
   * Before a connection is read, the read throttle must be open: its first chunk may be large.
   */
  #whenHeard(socket: Socket, go: () => void): void {
    const { readThrottle } = this.#limits;
    if (readThrottle.open) go();
    else
      readThrottle.wait(clientNetwork(socket.remoteAddress ?? ''), () => {
        if (!socket.destroyed) go();
      });
  }

  /** A connection on which HTTP or TLS comes next. */
  #handOn(socket: Socket): void {
    if (this.#handshakes) this.#handshakes.accept(socket);
    else {
      this.#server.emit('connection', socket);
      socket.resume();
    }
  }

  /** A connection that speaks HTTP from now on. */
  #enter(socket: Socket, front: ProxyFront | undefined): void {
    const arrival = this.#arrivals.of(socket);
    if (!arrival) {
      socket.destroy();
      return;
    }
    if (front) {
      if (this.#options.tls) front.adopt(socket);
      arrival.belongsTo(socket.remoteAddress);
    }
    this.#handshakes?.finish(socket);
    const refuse = (doubt: Doubt): void =>
      this.#refuse(socket, doubt === 'head-too-large' ? 'HPE_HEADER_OVERFLOW' : doubt);
    const { admission, readThrottle, bodies } = this.#limits;
    const backlog = bodies.backlog(socket);
    socket.once('close', () => backlog.release());
    if (this.#options.tls) writeInChunks(socket, bodies.backlog(socket));
    const { place } = arrival;
    this.#connections.add(new ConnectionGate(socket, { admission, readThrottle, place, backlog, refuse }));
    // A client that half-closes counts as gone: only what is served in this tick still gets a response.
    socket.once('end', () => setImmediate(() => socket.end()));
    socket.setNoDelay(true);
  }

  /** Answers bytes that are no request, and ends the connection. */
  #refuse(socket: Socket, code: string | undefined): void {
    // Each of the pieces that are still to come would cost as much as the last.
    if (code === 'in-crumbs') socket.pause();
    // There is none after a failed or timed-out TLS handshake.
    const gate = this.#connections.of(socket);
    // An answer that has begun would go on with this one.
    const canRespond = gate !== undefined && socket.writable && gate.response?.headersSent !== true;
    const isTimeout = code === 'ERR_HTTP_REQUEST_TIMEOUT';
    // A client that is late with its first request retries after a closed connection, but not after a 408.
    if (canRespond && !(isTimeout && socket.bytesRead === 0))
      // Destroyed behind it: who sends a byte a minute does not close its end either.
      socket.end(refusal(isTimeout && gate.isQueued ? 'overloaded' : code), () => socket.destroy());
    else socket.destroy();
  }

  /** The port, once it listens (useful where it was 0). */
  get port(): number {
    const address = this.#acceptor.address();
    return typeof address === 'object' && address ? address.port : 0;
  }

  /** @throws NodeJS.ErrnoException `EADDRINUSE`, … */
  async open(): Promise<void> {
    await listen(this.#acceptor, this.#options);
    // Node's HTTP server begins to look for heads that take too long when it listens; the acceptor does that for it.
    for (const server of this.#servers) server.emit('listening');
  }

  /** New certificates for new connections. @throws what reading them throws; the old ones stay then */
  reloadTls(): void {
    const { reloadTls } = this.#options;
    if (!reloadTls) return;
    const tls = withTicketKeys(reloadTls());
    if (this.#server instanceof HttpsServer) this.#server.setSecureContext(withOneHandshake(tls));
    if (this.#asking instanceof HttpsServer) this.#asking.setSecureContext(withOneHandshake(askingFor(tls)));
  }

  /**
   * Before `close`: serves on, and tells each client with its next answer to use another connection.
   *
   * @param waitMs how long connections on which nothing is asked are waited for, in milliseconds
   */
  sendAway(waitMs: number): Promise<void> {
    return this.#connections.sendAway(waitMs);
  }

  /** Stops accepting, lets requests under way finish for a while, then ends what is left. */
  async close(graceMs: number): Promise<void> {
    const timer = setTimeout(() => this.#arrivals.destroyAll(), graceMs);
    const closed = new Promise((resolve) => this.#acceptor.close(resolve));
    this.#connections.closeResting();
    await closed;
    clearTimeout(timer);
    for (const server of this.#servers) server.close();
  }
}

const wantsWebSocket = ({ headers }: IncomingMessage): boolean => headers.upgrade?.toLowerCase() === 'websocket';

/** A client that reads too slowly loses its connection. */
function endAfter(response: ServerResponse, ms: number): void {
  // A longer one would be over at once.
  const timer = setTimeout(() => response.destroy(), Math.min(ms, LONGEST_TIMER_MS));
  response.once('close', () => clearTimeout(timer));
}
