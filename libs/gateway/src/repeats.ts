import type { Socket } from 'node:net';
import { AssertionFailure, isPromise } from '@coffer/kernel';
import type { Clock, Log, MaybePromise, Random } from '@coffer/kernel';
import type { Asking, Meter } from '@coffer/core-api';
import type { GivenAgain, KeptAnswer, Question } from '@coffer/core-pipeline';
import { answerText, partsOf } from './answer-text.ts';
import type { AnswerParts } from './answer-text.ts';
import type { Answerer } from './answerer.ts';
import { certificateSerialOf } from './client-certificates.ts';
import type { Exchange } from './exchange.ts';
import { FreeAnswers } from './free-answers.ts';
import type { MountReads } from './free-answers.ts';
import type { Taught } from './readers/lessons.ts';
import { RelayedSocket } from './readers/relayed-socket.ts';
import { statusLabels } from './status-labels.ts';

export interface RepeatsDeps {
  readonly pipeline: Answerer;
  readonly clock: Clock;
  readonly random: Random;
  readonly log: Log;
  readonly meter?: Meter;
}

/** The requests of one listener whose answers may have been kept. */
export class Repeats {
  readonly #deps: RepeatsDeps;
  readonly #verifiesCertificates: boolean;
  /** The texts of free answers; they go with the answers. */
  readonly #known = new WeakMap<KeptAnswer, AnswerParts>();
  readonly #free = new FreeAnswers((reads) => this.countFree(reads, false));
  #areRecorded = false;

  /** @param verifiesCertificates see `HandlerOptions` */
  constructor(deps: RepeatsDeps, verifiesCertificates: boolean) {
    this.#deps = deps;
    this.#verifiesCertificates = verifiesCertificates;
  }

  /** Whether audit devices have recorded the last known answer. */
  get areRecorded(): boolean {
    return this.#areRecorded;
  }

  questionOf({ question, socket }: Exchange): Question | undefined {
    return question === undefined ? undefined : { text: question, peer: socket.remoteAddress ?? '', listener: this };
  }

  /** @returns gets the text of an answer that is kept: by that it is given the next time */
  learner(exchange: Exchange, { kept, isFree, isFreeOnceRecorded }: GivenAgain): ((text: string) => void) | undefined {
    const { socket } = exchange;
    if (socket instanceof RelayedSocket) {
      const question = this.questionOf(exchange);
      return question && ((text) => socket.teach({ question, kept, isFree }, text));
    }
    if (!isFreeOnceRecorded || this.#known.has(kept)) return undefined;
    return (text) => this.#known.set(kept, partsOf(text, kept));
  }

  /**
   * The whole answer to a request, where nothing has to be done for it but to record it.
   *
   * @param text all bytes of the request
   * @returns a promise while the node asks for the newest state, or audit devices record it. Undefined where it has to
   *   come the whole way, which also tells of failures.
   */
  knownAnswer(text: string, socket: Socket): MaybePromise<string | undefined> {
    if (socket instanceof RelayedSocket) return undefined;
    const { pipeline, clock } = this.#deps;
    const begunMs = clock.monotonicMs();
    const question = { text, peer: socket.remoteAddress ?? '', listener: this };
    const kept = pipeline.findFree(question);
    if (!kept || !this.#known.has(kept)) return undefined;
    const isNewest = pipeline.hasNewest();
    if (!isPromise(isNewest)) return isNewest ? this.#give(kept, socket, begunMs) : undefined;
    // What came with the newest state may have ended the answer.
    return isNewest.then((is) => (is ? this.#give(pipeline.findFree(question), socket, begunMs) : undefined));
  }

  #give(kept: KeptAnswer | undefined, socket: Socket, begunMs: number): MaybePromise<string | undefined> {
    const { pipeline, random, clock } = this.#deps;
    const parts = kept && this.#known.get(kept);
    if (!parts) return undefined;
    const asking = { id: random.uuid(), connection: this.#connectionOf(socket), atMs: clock.nowMs() };
    const give = (): string => {
      this.#free.count(kept.run.route?.mount.entry.accessor ?? '', clock.monotonicMs() - begunMs);
      return answerText(parts, asking.id, asking.atMs);
    };
    const recorded = pipeline.record(kept, asking);
    this.#areRecorded = isPromise(recorded);
    return isPromise(recorded) ? recorded.then(give, (error: unknown) => this.#refuse(error)) : give();
  }

  /** What differs between the connections of one address. */
  #connectionOf(socket: Socket): Asking['connection'] {
    const certificateSerial = this.#verifiesCertificates ? certificateSerialOf(socket) : undefined;
    return { remotePort: socket.remotePort ?? 0, certificateSerial };
  }

  /** See `Pipeline`. */
  hasNewest(): MaybePromise<boolean> {
    return this.#deps.pipeline.hasNewest();
  }

  /** @param byReaders threads have answered */
  countFree(told: readonly MountReads[], byReaders: boolean): void {
    for (const { mount, ...reads } of told) this.#deps.pipeline.answeredFreely(mount, { ...reads, byReaders });
  }

  /** Undefined where the request has to be understood first. @throws RequestError `audit-failed` */
  answer(exchange: Exchange): MaybePromise<GivenAgain | undefined> {
    const question = this.questionOf(exchange);
    if (!question) return undefined;
    const { pipeline, random } = this.#deps;
    const connection = this.#connectionOf(exchange.socket);
    return pipeline.answerAgain({ question, connection, newId: () => random.uuid() });
  }

  /**
   * Has an answer given again by a reader thread, which knows its text: does all that comes before an answer.
   *
   * @returns the id of the request; undefined where it has to come the whole way, which also tells of failures
   */
  allow({ question, kept }: Taught, socket: Socket): MaybePromise<string | undefined> {
    if (question.listener !== this || question.peer !== socket.remoteAddress) return undefined;
    const { pipeline, random, meter } = this.#deps;
    const id = random.uuid();
    const told = (again: GivenAgain | undefined): string | undefined => {
      if (!again) return undefined;
      meter?.count('core.response_status_code', statusLabels(again.status));
      meter?.count('core.reader_answers');
      return id;
    };
    try {
      const asked = { question, only: kept, connection: this.#connectionOf(socket), newId: () => id };
      const again = pipeline.answerAgain(asked);
      return isPromise(again) ? again.then(told, (error: unknown) => this.#refuse(error)) : told(again);
    } catch (error) {
      return this.#refuse(error);
    }
  }

  #refuse(error: unknown): undefined {
    if (error instanceof AssertionFailure) throw error;
    this.#deps.log.debug('an answer is not given again', { error });
  }
}
