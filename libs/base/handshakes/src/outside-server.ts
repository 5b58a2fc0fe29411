import type { Socket } from 'node:net';
import { connect } from 'node:tls';
import type { ConnectionOptions, TLSSocket } from 'node:tls';
import { wipe } from '@coffer/kernel';
import { EvenTurns } from './even-turns.ts';
import { GuardedSocket } from './guarded-socket.ts';
import { secretIn } from './key-log.ts';
import { RecordKind } from './tls-records.ts';

const turns = new EvenTurns();

/**
 * TLS with a server that a client of ours may have named: it can have certificates checked here as strangers can at a
 * listener.
 */
export function connectToOutside({ socket, ...options }: ConnectionOptions & { socket: Socket }): TLSSocket {
  const secure: TLSSocket = connect({ ...options, socket: new OutsideSocket(socket, () => secure) });
  return secure;
}

/** The plain connection below TLS with a server outside, for libraries that make the handshake themselves. */
export class OutsideSocket extends GuardedSocket {
  readonly #secure: () => TLSSocket;
  #hasBegun = false;

  /** @param secure is asked for the TLS socket when that has sent its hello */
  constructor(plain: Socket, secure: () => TLSSocket) {
    super(plain, turns);
    this.#secure = secure;
  }

  protected override say(piece: Buffer): void {
    // Before it there may have been a talk about whether there is TLS.
    if (!this.#hasBegun && piece[0] === RecordKind.handshake) this.#begin();
    super.say(piece);
  }

  #begin(): void {
    this.#hasBegun = true;
    this.watch({ side: 'server' });
    // The library does not have it yet: its hello is a part of making it.
    process.nextTick(() => {
      const secure = this.#secure();
      this.carry(secure);
      secure.on('keylog', (line) => {
        const secret = secretIn(line, 'SERVER_HANDSHAKE_TRAFFIC_SECRET');
        if (secret) this.learn(secret);
        wipe(line);
      });
    });
  }
}
