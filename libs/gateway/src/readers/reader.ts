import { CertificateGate } from '@coffer/handshakes';
import { BoundedCache, systemClock, systemRandom, wipe } from '@coffer/kernel';
import type { ChangeTable } from '@coffer/core-pipeline/change-table';
import { FreeAnswers } from '../free-answers.ts';
import { LoopTurns } from '../loop-turns.ts';
import { takeOver } from './handover.ts';
import type { Taken } from './handover.ts';
import { NewestState } from './newest-state.ts';
import { ReaderConnection } from './reader-connection.ts';
import type { KnownAnswer } from './reader-connection.ts';
import type { ReaderDrafts } from './reader-drafts.ts';
import { SecureDoor } from './secure-door.ts';
import { awaitsNext } from './messages.ts';
import type { DraftLesson, FromReader, Instructions, ReaderTask, ToReader } from './messages.ts';

/** The way to the main thread. */
export interface Line {
  /** @param moved buffers of the messages that need not be copied */
  postMessage(messages: readonly FromReader[], moved: ArrayBuffer[]): void;
}

/** What a batch has at most: the main thread works on all of it in one turn of its loop. */
const BATCH_MAX = 64;
/** Of answers and their questions, in bytes. */
const ANSWERS_BYTES_MAX = 8 * 1024 * 1024;

/**
 * Reads connections for the main thread, and passes on what comes on them. Where a client asks again what the main
 * thread has answered before, it gives that answer again: while nothing has changed, or where the main thread allows
 * it. It drafts writes that it has a licence for.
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
  /** Loaded with the first licence: a thread that only reads takes less memory. */
  #drafts: ReaderDrafts | undefined;
  /** How often all licences were dropped. */
  #licencesDropped = 0;
  readonly #turns = new LoopTurns();
  /** Of each listener; undefined for plain HTTP. */
  readonly #doors: readonly (SecureDoor | undefined)[];
  readonly #taken: Taken;
  #told: FromReader[] = [];
  /** The main thread works on a batch. */
  #waits = false;
  #scheduled = false;

  constructor(line: Line, changes: ChangeTable, { doors, taken }: Omit<ReaderTask, 'changes'>) {
    this.#line = line;
    this.#changes = changes;
    this.#newest = new NewestState(changes, () => this.#sendSoon());
    const certificates = new CertificateGate(this.#turns);
    this.#doors = doors.map((secure) => secure && new SecureDoor(secure, this.#turns, certificates));
    this.#taken = taken;
    this.#tell(['ready']);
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
    } else if (message[0] === 'shared' || message[0] === 'settled') this.#drafts?.follow(message);
    else if (message[0] === 'license') void this.#license(message[1], message[2]);
    else if (message[0] === 'unlicense') this.#unlicense();
    else if (message[0] === 'newest') this.#newest.hear(message[1]);
    else if (message[0] === 'forget') this.#forget();
    else if (message[0] === 'renew') this.#doors[message[1]]?.renew(message[2]);
    else if (message[0] === 'open') this.#open(message[1], message[2], message[3]);
    else this.#connections.get(message[1])?.follow(message);
  }

  /** Code that cannot be loaded ends the thread, as any fault of it does. */
  async #license(number: number, lesson: DraftLesson): Promise<void> {
    const dropped = this.#licencesDropped;
    const { Drafter, ReaderDrafts } = await import('./reader-drafts.ts');
    const drafter = await Drafter.load(lesson.terms);
    if (dropped !== this.#licencesDropped) return;
    this.#drafts ??= new ReaderDrafts(this.#changes, () => this.#sendSoon());
    this.#drafts.learn({ ...lesson, number, drafter });
  }

  #unlicense(): void {
    this.#licencesDropped += 1;
    this.#drafts?.forget();
  }

  #open(id: number, listener: number, descriptor: number): void {
    const socket = takeOver(this.#taken, id, descriptor, !this.#doors[listener]);
    const connection = new ReaderConnection(id, socket, {
      tell: (message) => this.#tell(message),
      trustedAsked: () => this.#turns.trustedAsked(),
      answerTo: (question) => this.#answers.get(question),
      judge: (connection, known) => this.#judge(connection, known),
      draft: (writer, piece, peer) => this.#drafts?.begin(id, writer, piece, { peer, listener }) ?? false,
      listener,
      door: this.#doors[listener],
    });
    this.#connections.set(id, connection);
    socket.once('close', () => {
      this.#connections.delete(id);
      this.#drafts?.closed(id);
    });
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

  #forget(): void {
    this.#answers.clear();
    this.#freeAnswers.flush();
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
    if (this.#drafts) this.#told.push(...this.#drafts.reports());
    if (this.#told.length === 0) return;
    const batch = this.#told.splice(0, BATCH_MAX);
    this.#waits = awaitsNext(batch);
    if (this.#told.length > 0) this.#sendSoon();
    this.#line.postMessage(
      batch,
      batch.flatMap((message) => (message[0] === 'drafted' ? [message[2][1].buffer] : [])),
    );
    // It was copied: tokens and key shares are not left in freed memory.
    for (const message of batch) if (message[0] === 'heard') wipe(message[2]);
  }
}
