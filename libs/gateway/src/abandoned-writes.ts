import type { Socket } from 'node:net';
import { clientNetwork, isPromise } from '@coffer/kernel';
import type { MaybePromise } from '@coffer/kernel';
import { RequestError } from '@coffer/sdk';
import type { Request } from '@coffer/sdk';

/** What such writes may hold, in bytes. A flood is refused before others are. */
export interface AbandonedLimits {
  /** Of one token; of one address where they have none. */
  readonly callerBytes: number;
  readonly addressBytes: number;
  readonly allBytes: number;
}

const MIB = 1024 * 1024;
const LIMITS: AbandonedLimits = { callerBytes: 32 * MIB, addressBytes: 128 * MIB, allBytes: 256 * MIB };

/** What a request takes beside its head and body, in bytes: its socket, its promises and its transaction. */
const REQUEST_BYTES = 32 * 1024;
/** Head and body are kept as they came, as text, parsed, and as what is to be written. */
const COPIES = 4;

type Write = Pick<Request, 'token' | 'path' | 'headers' | 'rawBody' | 'connection'>;

/** Whose account a write goes to, as the key of that and as its refusal names it. */
type Share = readonly [key: string, bytesMax: number, whose: string];

/**
 * Writes that are still worked on while their clients are gone. Connections bound all other requests. Without this bound
 * a client that hangs up would pile writes up behind a contended record, or a disk that hangs.
 */
export class AbandonedWrites {
  readonly #limits: AbandonedLimits;
  /** In bytes, by share; none with 0. */
  readonly #held = new Map<string, number>();

  constructor(limits = LIMITS) {
    this.#limits = limits;
  }

  /**
   * Does the work for a write. That counts from the end of the socket until the work is done.
   *
   * @throws RequestError `standby` (503) where too much counts already: then nothing is done
   */
  within<T>(write: Write, socket: Socket, work: () => MaybePromise<T>): MaybePromise<T> {
    if (this.#held.size > 0) this.#refuseBeyond(write);
    const done = work();
    if (!isPromise(done)) return done;
    let bytes = 0;
    const count = (): void => this.#add(write, (bytes = bytesOf(write)));
    const over = (): void => {
      socket.off('close', count);
      if (bytes > 0) this.#add(write, -bytes);
    };
    if (socket.destroyed) count();
    else socket.on('close', count);
    done.then(over, over);
    return done;
  }

  #refuseBeyond(write: Write): void {
    for (const [key, bytesMax, whose] of this.#sharesOf(write)) {
      if ((this.#held.get(key) ?? 0) < bytesMax) continue;
      const text = `too many writes ${whose} are still worked on, whose clients have hung up; try again`;
      throw new RequestError('standby', text, { retryAfterSeconds: 1 });
    }
  }

  #add(write: Write, bytes: number): void {
    for (const [key] of this.#sharesOf(write)) {
      const held = (this.#held.get(key) ?? 0) + bytes;
      if (held > 0) this.#held.set(key, held);
      else this.#held.delete(key);
    }
  }

  #sharesOf({ token, connection }: Write): readonly Share[] {
    const { callerBytes, addressBytes, allBytes } = this.#limits;
    const network = clientNetwork(connection.remoteAddress);
    return [
      token
        ? [`token ${token.reveal()}`, callerBytes, 'with this token']
        : [`stranger ${network}`, callerBytes, 'without a token'],
      [`address ${network}`, addressBytes, 'from this address'],
      ['all', allBytes, 'on this node'],
    ];
  }
}

function bytesOf({ path, headers, rawBody }: Write): number {
  const headBytes = Object.entries(headers).reduce((sum, line) => sum + String(line).length, path.length);
  return REQUEST_BYTES + COPIES * (headBytes + (rawBody?.length ?? 0));
}
