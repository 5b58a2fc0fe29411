import { createServer } from 'node:net';
import type { Server } from 'node:net';
import { CertificateGate, ONE_PIECE } from '@coffer/handshakes';
import { BoundedCache, FairRoom, systemClock, systemRandom, wipe } from '@coffer/kernel';
import type { Place } from '@coffer/kernel';
import type { ChangeTable } from '@coffer/core-pipeline/change-table';
import { FreeAnswers } from '../free-answers.ts';
import { listen } from '../listen.ts';
import { LoopTurns } from '../loop-turns.ts';
import { NewestState } from './newest-state.ts';
import { ReaderConnection } from './reader-connection.ts';
import type { KnownAnswer } from './reader-connection.ts';
import { SecureDoor } from './secure-door.ts';
import type { FromReader, Instructions, ReaderTask, ToReader } from './messages.ts';

/** The way to the main thread. */
export interface Line {
  postMessage(messages: readonly FromReader[]): void;
}

/** What a batch has at most: the main thread works on all of it in one turn of its loop. */
const BATCH_MAX = 64;
/** New connections of a batch: they cost more, and strangers can have any number of them. */
const OPENED_MAX = 16;
/** Of answers and their questions, in bytes. */
const ANSWERS_BYTES_MAX = 8 * 1024 * 1024;

/**
 * Accepts connections beside the main thread, and passes on what comes on them. Where a client asks again what the main
 * thread has answered before, it gives that answer again: while nothing has changed, or where the main thread allows
 * it.
 */
export class Reader {
  readonly #line: Line;
  readonly #changes: ChangeTable;
  readonly #newest: NewestState;
  readonly #freeAnswers = new FreeAnswers((reads) => {
    this.#tell(['answered', reads, [...this.#answered]]);
    this.#answered.clear();
  });
  /** Connections on which it has answered without asking. */
  readonly #answered = new Set<number>();
  readonly #connections = new Map<number, ReaderConnection>();
  readonly #answers = new BoundedCache<string, KnownAnswer>(
    ANSWERS_BYTES_MAX,
    ({ parts }, question) => question.length + parts.reduce((sum, part) => sum + part.length, 0),
  );
  readonly #places = new Map<number, Place>();
  /** Tell the main thread of connections that it has not been told of. */
  readonly #newcomers = new Map<number, () => void>();
  readonly #turns = new LoopTurns();
  readonly #certificates = new CertificateGate(this.#turns);
  readonly #servers: Server[] = [];
  /** Of each listener; undefined for plain HTTP. */
  readonly #doors: (SecureDoor | undefined)[] = [];
  #connectionsSoFar = 0;
  #told: FromReader[] = [];
  /** The main thread works on a batch. */
  #waits = false;
  #scheduled = false;

  constructor(line: Line, changes: ChangeTable) {
    this.#line = line;
    this.#changes = changes;
    this.#newest = new NewestState(changes, () => this.#sendSoon());
  }

  /** Rejects for an address on which it cannot listen. */
  async listen({ places, unheardMax }: Pick<ReaderTask, 'places' | 'unheardMax'>): Promise<void> {
    const unheard = new FairRoom(unheardMax);
    for (const [listener, place] of places.entries()) {
      const door = place.secure && new SecureDoor(place.secure, this.#turns, this.#certificates);
      this.#doors.push(door);
      const options = { pauseOnConnect: true, allowHalfOpen: true, highWaterMark: ONE_PIECE };
      const server = createServer(options, (socket) => {
        const id = ++this.#connectionsSoFar;
        const connection = new ReaderConnection(id, socket, {
          tell: (message) => this.#tell(message),
          answerTo: (question) => this.#answerTo(question),
          judge: (connection, known) => this.#judge(connection, known),
          door,
        });
        this.#connections.set(id, connection);
        this.#newcomers.set(id, () => connection.open(listener));
        const place = unheard.enter(socket.remoteAddress ?? '', () => socket.destroy());
        this.#places.set(id, place);
        socket.once('close', () => {
          this.#connections.delete(id);
          this.#newcomers.delete(id);
          this.#heardOf(id);
        });
        place.take(1);
        this.#sendSoon();
      });
      this.#servers.push(server);
      await listen(server, place, true);
    }
  }

  hear({ messages, next }: Instructions): void {
    for (const message of messages) this.#follow(message);
    if (!next) return;
    this.#waits = false;
    this.#send();
  }

  #follow(message: ToReader): void {
    if (message[0] === 'learn') {
      const [, number, { question, ...known }] = message;
      this.#answers.set(question, { number, ...known });
    } else if (message[0] === 'newest') this.#newest.hear(message[1]);
    else if (message[0] === 'retire') this.#retire();
    else if (message[0] === 'renew') this.#doors[message[1]]?.renew(message[2]);
    else {
      this.#heardOf(message[1]);
      this.#connections.get(message[1])?.follow(message);
    }
  }

  /** The main thread knows of the connection, or it is gone. */
  #heardOf(connection: number): void {
    this.#places.get(connection)?.leave();
    this.#places.delete(connection);
  }

  #answerTo(question: string): KnownAnswer | undefined {
    const known = this.#answers.get(question);
    // Strangers' handshakes have a part of the time only, while others ask.
    if (known) this.#turns.trustedAsked();
    return known;
  }

  #judge(connection: number, { number, free }: KnownAnswer): void {
    if (!free) {
      this.#tell(['asked', connection, number]);
      return;
    }
    const begunMs = systemClock.monotonicMs();
    this.#newest.when((isNewest) => {
      const holds = isNewest && this.#changes.holds(free.basis, systemClock.nowMs());
      this.#connections
        .get(connection)
        ?.follow(holds ? ['again', connection, systemRandom.uuid()] : ['whole', connection]);
      if (!holds) return;
      this.#answered.add(connection);
      this.#freeAnswers.count(free.mount, systemClock.monotonicMs() - begunMs);
    });
  }

  #retire(): void {
    this.#answers.clear();
    this.#freeAnswers.flush();
    for (const server of this.#servers) server.close();
  }

  #tell(message: FromReader): void {
    this.#told.push(message);
    this.#sendSoon();
  }

  #sendSoon(): void {
    if (this.#waits || this.#scheduled) return;
    this.#scheduled = true;
    // What other connections bring in this turn goes with it.
    setImmediate(() => {
      this.#scheduled = false;
      if (!this.#waits) this.#send();
    });
  }

  #send(): void {
    if (this.#newest.ask()) this.#told.unshift(['newest']);
    if (this.#told.length === 0 && this.#newcomers.size === 0) return;
    this.#waits = true;
    for (const [id, open] of this.#newcomers.entries().take(OPENED_MAX)) {
      this.#newcomers.delete(id);
      open();
    }
    const batch = this.#told.splice(0, BATCH_MAX);
    this.#line.postMessage(batch);
    // It was copied: tokens and key shares are not left in freed memory.
    for (const message of batch) if (message[0] === 'heard') wipe(message[2]);
  }
}
