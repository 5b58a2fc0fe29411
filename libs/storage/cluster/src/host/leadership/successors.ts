import type { Clock, Log } from '@coffer/kernel';
import type { PeerId } from 'raft-ts';
import type { Member } from '../../disk/members.ts';
import type { Echoes } from '../members/echoes.ts';

/** A node that could not hand over tries it anew after so long. */
const REST_MS = 10_000;

export interface SuccessorsHost {
  active(): boolean;
  /** The other members that vote. */
  otherVoters(): readonly Member[];
  stepDown(): Promise<void>;
}

/**
 * The members that may lead after this node. A leader that would refuse all requests hands over to a member that
 * serves.
 */
export class Successors {
  readonly #host: SuccessorsHost;
  readonly #echoes: Pick<Echoes, 'received'>;
  readonly #clock: Clock;
  readonly #log: Log;
  #unfit: () => string | undefined = () => undefined;
  #restUntilMs = 0;

  constructor(host: SuccessorsHost, echoes: Pick<Echoes, 'received'>, clock: Clock, log: Log) {
    this.#host = host;
    this.#echoes = echoes;
    this.#clock = clock;
    this.#log = log;
  }

  unfitWhile(reason: () => string | undefined): void {
    this.#unfit = reason;
  }

  /** Of this node. */
  get unfit(): boolean {
    return this.#unfit() !== undefined;
  }

  /** A member that has not told anything yet may. */
  mayLead(peer: PeerId): boolean {
    const member = this.#host.otherVoters().find((voter) => voter.peer === peer);
    return member !== undefined && this.#echoes.received().get(member.nodeId)?.unfit !== true;
  }

  /** Called with each tick. @returns the hand-over, where one is due */
  due(): Promise<void> | undefined {
    if (!this.#host.active()) this.#restUntilMs = 0;
    if (!this.#host.active() || this.#clock.monotonicMs() < this.#restUntilMs) return undefined;
    const reason = this.#unfit();
    if (reason === undefined) return undefined;
    const echoes = this.#echoes.received();
    // A member that said nothing yet may be no better.
    const isSuccessor = ({ nodeId }: Member): boolean => echoes.has(nodeId) && echoes.get(nodeId)?.unfit !== true;
    if (!this.#host.otherVoters().some(isSuccessor)) return undefined;
    this.#restUntilMs = this.#clock.monotonicMs() + REST_MS;
    this.#log.warn('giving up leadership because this node cannot serve requests', { reason });
    return this.#host.stepDown();
  }
}
