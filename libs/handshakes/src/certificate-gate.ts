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

/** Stands before TLS servers: no certificates get in that are dear to check, and few records without data. */
export class CertificateGate {
  readonly #turns: HandshakeTurns;
  /** Handshakes by the random value of the client's hello. */
  readonly #guests = new Map<string, Guest>();

  constructor(turns: HandshakeTurns) {
    this.#turns = turns;
  }

  /** Has a server tell the secrets of its handshakes. */
  open(server: Server): void {
    (server as TlsServer).on('keylog', (line, secured) => {
      const guest = this.#guests.get(randomIn(line, SECRET) ?? randomIn(line, MASTER_SECRET) ?? '');
      if (guest) {
        guest.lift(secured);
        const secret = secretIn(line, SECRET);
        if (secret) guest.learn(secret);
      }
      wipe(line);
    });
  }

  /** @param server one that was opened before */
  shakeHands(socket: Socket, server: Server): void {
    server.emit('connection', new Guest(socket, this.#turns, this.#guests));
  }
}

class Guest extends GuardedSocket {
  readonly #plain: Socket;

  constructor(plain: Socket, turns: HandshakeTurns, guests: Map<string, Guest>) {
    super(plain, turns);
    this.#plain = plain;
    plain.setNoDelay(true);
    const greeted = (random: string): void => {
      // Its secret would be told to the other one.
      if (guests.has(random) && guests.get(random) !== this)
        throw new RangeError('a hello that somebody else has sent');
      guests.set(random, this);
      this.once('close', () => guests.delete(random));
    };
    this.watch({ side: 'client', greeted });
  }

  /** @param secured finds no addresses by itself: the connection below it is no socket */
  lift(secured: TLSSocket): void {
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
