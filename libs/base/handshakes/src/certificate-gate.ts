import { Socket } from 'node:net';
import type { Server } from 'node:net';
import type { TLSSocket, Server as TlsServer } from 'node:tls';
import { wipe } from '@coffer/kernel';
import { GuardedSocket } from './guarded-socket.ts';
import type { HandshakeTurns } from './handshakes.ts';
import { randomIn, secretIn } from './key-log.ts';
import { ONE_PIECE } from './one-piece.ts';

const SECRET = 'CLIENT_HANDSHAKE_TRAFFIC_SECRET';
/** The line of TLS 1.2 and before. */
const MASTER_SECRET = 'CLIENT_RANDOM';

const ADDRESSES = ['remoteAddress', 'remotePort', 'remoteFamily', 'localAddress', 'localPort'] as const;

/**
 * Stands before TLS servers. It limits records that are small or carry no data. Where a server requests client
 * certificates, it also inspects the handshake, so that OpenSSL verifies no certificate that is expensive to check.
 */
export class CertificateGate {
  readonly #turns: HandshakeTurns;
  /** Inspected handshakes, by the random value of the client's hello. */
  readonly #inspected = new Map<string, ClientSocket>();
  readonly #requesting = new WeakSet<Server>();
  readonly #batchesReads: boolean;

  constructor(turns: HandshakeTurns, { batchesReads = true } = {}) {
    this.#batchesReads = batchesReads;
    this.#turns = turns;
  }

  /** Prepares a TLS server. Only one that requests certificates has its key log read. */
  open(server: Server, requestsCertificates: boolean): void {
    if (!requestsCertificates) {
      // Before the HTTP server, which reads the addresses.
      server.prependListener('secureConnection', (secured: TLSSocket) => streamBelow(secured).attach(secured));
      return;
    }
    this.#requesting.add(server);
    (server as TlsServer).on('keylog', (line, secured) => {
      const client = this.#inspected.get(randomIn(line, SECRET) ?? randomIn(line, MASTER_SECRET) ?? '');
      if (client) {
        client.attach(secured);
        const secret = secretIn(line, SECRET);
        if (secret) client.learn(secret);
      }
      wipe(line);
    });
  }

  /** @param server one that was opened before */
  shakeHands(socket: Socket, server: Server): void {
    const client = new ClientSocket(socket, this.#turns, this.#batchesReads);
    const isInspected = this.#requesting.has(server);
    if (isInspected) client.inspect(this.#inspected);
    server.emit('connection', client);
    if (!isInspected) client.skipInspection();
  }
}

/** Node has no public way from a TLS socket to the stream that it was given. */
const streamBelow = (secured: TLSSocket): ClientSocket =>
  (secured as unknown as { _handle: { _parentWrap: { stream: ClientSocket } } })._handle._parentWrap.stream;

class ClientSocket extends GuardedSocket {
  readonly #plain: Socket;

  constructor(plain: Socket, turns: HandshakeTurns, batchesReads: boolean) {
    super(plain, turns, batchesReads);
    this.#plain = plain;
    plain.setNoDelay(true);
  }

  skipInspection(): void {
    this.limitRecordsOnly();
  }

  inspect(inspected: Map<string, ClientSocket>): void {
    const greeted = (random: string): void => {
      // Its secret would be told to the other one.
      if (inspected.has(random) && inspected.get(random) !== this) throw new RangeError('a replayed ClientHello');
      inspected.set(random, this);
      this.once('close', () => inspected.delete(random));
    };
    this.watch({ side: 'client', greeted });
  }

  /** @param secured finds no addresses by itself: the connection below it is no socket */
  attach(secured: TLSSocket): void {
    this.carry(secured);
    // A TLS server hands no such option on to its connections.
    (secured as unknown as { _readableState: { highWaterMark: number } })._readableState.highWaterMark = ONE_PIECE;
    for (const name of ADDRESSES) {
      // Not those that a PROXY header told: they are lent later.
      const value: unknown = Reflect.get(Socket.prototype, name, this.#plain);
      Object.defineProperty(secured, name, { value, configurable: true });
    }
  }
}
