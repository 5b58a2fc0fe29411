import { BoundedCache } from '@coffer/kernel';
import type { Clock } from '@coffer/kernel';
import type { Backend, HaCoordinator } from '@coffer/storage';
import { HELD_BYTES_MAX, callerBasis, sizeOfToken } from './caller-basis.ts';
import { slotOf } from './change-table.ts';
import type { Basis } from './change-table.ts';
import { heldBytes } from './held-bytes.ts';
import type { Answered, Rendered } from './outcome.ts';
import type { Run } from './run.ts';
import { runsWhere } from './runs-where.ts';
import { StateVersions } from './state-versions.ts';

/** A request by its bytes: who sends the same from the same address to the same listener asks the same. */
export interface Question {
  readonly text: string;
  /** Where its connection comes from. */
  readonly peer: string;
  /** Listeners read headers, and let requests in, by rules of their own. */
  readonly listener: object;
}

/** An answer, and all that its request would be told and counted by. */
export interface KeptAnswer {
  readonly run: Run;
  readonly outcome: Answered;
  readonly rendered: Rendered;
  /** What follows the request's id in the body. */
  readonly rest: string;
  /** It may be given again while this holds. */
  readonly basis: Basis;
  /** About what it takes of the memory, with its question and its token. */
  readonly bytes: number;
}

interface Held extends KeptAnswer {
  readonly question: Question;
}

/** Larger ones are rare, and cost more to send than to make. */
const BODY_LENGTH_MAX = 64 * 1024;
/** What one takes beside its texts and what `heldBytes` counts, in bytes. */
const OVERHEAD_BYTES = 1000;

/**
 * Answers that would be the same if they were made again. One is given again while nothing that it was made from has
 * changed, as the store tells in the very turn in which a change becomes visible, and until time ends any of it: a
 * token, a rule, a version of a secret.
 */
export class KeptAnswers {
  readonly #clock: Clock;
  readonly #versions: StateVersions;
  readonly #held: BoundedCache<string, Held>;
  readonly #ends: readonly (() => void)[];
  #closed = false;

  /** @param memory that of the answers before these, which are closed: threads go on with it. Left out: a new one. */
  constructor(
    barrier: Pick<Backend, 'subscribe'>,
    ha: Pick<HaCoordinator, 'followAlone'>,
    clock: Clock,
    bytesMax: number,
    memory?: SharedArrayBuffer,
  ) {
    this.#versions = new StateVersions(memory);
    this.#clock = clock;
    this.#held = new BoundedCache(bytesMax, ({ bytes }) => bytes);
    const unfollow = ha.followAlone?.((isAlone) => {
      this.#versions.isAlone = isAlone;
    });
    this.#ends = [barrier.subscribe((batch) => this.#versions.applied(batch)), ...(unfollow ? [unfollow] : [])];
  }

  /** For `keep`: to be asked before anything is read. */
  get now(): bigint {
    return this.#versions.now;
  }

  /** See `ChangeTable.isAlone`. */
  get isAlone(): boolean {
    return this.#versions.isAlone;
  }

  /** What other threads see by a `ChangeTable`: whether an answer that they know still holds. */
  get memory(): SharedArrayBuffer {
    return this.#versions.memory;
  }

  /**
   * Ends them, in all threads: for what is judged by something else than the state as it was written.
   *
   * @param mount accessor of the one whose answers end; all if left out
   */
  outdate(mount?: string): void {
    if (mount === undefined) this.#versions.changeAll();
    else this.#versions.change(slotOf(mount), this.#versions.begin());
  }

  /** The node was sealed: no plaintext stays. */
  close(): void {
    this.#closed = true;
    for (const end of this.#ends) end();
    this.#versions.isAlone = false;
    this.outdate();
    this.#held.clear();
  }

  /** Whether nothing has changed that it stands on, and its time is not over. */
  holds(basis: Basis): boolean {
    return this.#versions.holds(basis, this.#clock.nowMs());
  }

  /** Undefined where nothing was kept, or it is no longer true. */
  find({ text, peer, listener }: Question): KeptAnswer | undefined {
    const held = this.#held.get(text);
    if (held?.question.peer !== peer || held.question.listener !== listener) return undefined;
    if (this.holds(held.basis)) return held;
    this.#held.delete(text);
    return undefined;
  }

  /**
   * Keeps an answer, if it is one that can be given again.
   *
   * @param since `now`, before anything was read
   * @returns what is kept
   */
  keep(question: Question, since: bigint, run: Run, outcome: Answered, rendered: Rendered): KeptAnswer | undefined {
    const { body } = rendered;
    const beginning = `{"request_id":"${run.request.id}"`;
    if (this.#closed || typeof body !== 'string' || body.length > BODY_LENGTH_MAX || !body.startsWith(beginning))
      return undefined;
    const basis = basisOf(run, since);
    if (!basis || !isPlain(outcome) || rendered.status !== 200) return undefined;
    const { token, identityPolicies, decision, request } = run;
    const holds = [identityPolicies, decision, request.connection, request.headers, request.data, outcome.response];
    const held = heldBytes(holds, HELD_BYTES_MAX) + (token ? sizeOfToken(token) : 0);
    if (held > HELD_BYTES_MAX) return undefined;
    const bytes = question.text.length + body.length + held + OVERHEAD_BYTES;
    // Its rules are not needed any more, and may be large.
    const judged = { ...run, acl: undefined };
    const rest = body.slice(beginning.length);
    this.#held.set(question.text, { run: judged, outcome, rendered, rest, question, basis, bytes });
    // It may be too large.
    return this.#held.get(question.text);
  }
}

/** Nothing was made for this one request: no token, no lease, no advice. */
function isPlain({ response, auth, demand, warnings }: Answered): boolean {
  if (!response || auth || demand || warnings.length > 0) return false;
  return !response.wrapInfo && !response.headers && !response.raw && !response.lease?.id;
}

/** What the answer was made from; undefined where its handler does not say, or where it is for one request alone. */
function basisOf(run: Run, since: bigint): Basis | undefined {
  const { request, keysRead, validUntilMs, declared } = run;
  if (!keysRead || validUntilMs === undefined) return undefined;
  if (request.operation !== 'read' || runsWhere(declared?.runs, request.operation) !== 'any') return undefined;
  const caller = callerBasis(run, since);
  return (
    caller && {
      since,
      slots: [...caller.slots, ...keysRead.map(slotOf)],
      untilMs: Math.min(validUntilMs, caller.untilMs),
    }
  );
}
