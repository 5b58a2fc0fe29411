import type { Clock, Log } from '@coffer/kernel';
import { ProvenLeader } from '@coffer/storage';
import type { HaState, MeetNode, NodeAddress } from '@coffer/storage';
import type { Term } from 'raft-ts';

/** Why a node is no longer active, as the log says it. */
const ENDS = {
  stopped: ['info', 'it is sealed or shutting down'],
  'handed-over': ['info', 'it transferred leadership'],
  unheard: ['warn', 'a quorum of voters did not respond in time'],
  outvoted: ['warn', 'other nodes missed its heartbeats and started an election'],
  disk: ['warn', 'its disk failed or is stalled'],
  time: ['warn', 'its clock must be verified against other nodes'],
} as const;

export type LeadEnd = keyof typeof ENDS;

/** Whether this node is the active one, and who wants to know. */
export class HaRole {
  readonly #clock: Clock;
  readonly #log: Log;
  readonly #leader: ProvenLeader;
  readonly #listeners = new Set<(state: HaState) => void>();
  #state: HaState = { role: 'standby' };
  #activeTerm: Term = 0;

  constructor(meet: MeetNode, clock: Clock, log: Log) {
    this.#clock = clock;
    this.#log = log;
    this.#leader = new ProvenLeader({ meet, clock, log, proved: () => this.#followLeader() });
  }

  get state(): HaState {
    return this.#state;
  }

  /** Whether requests have an active node to go to: this one, or one that has proved who it is and is within reach. */
  get isServed(): boolean {
    return this.#state.role === 'active' || this.#leader.isMet;
  }

  /** The term in which this node may write; 0 if it may not. */
  get activeTerm(): Term {
    return this.#activeTerm;
  }

  onChange(listener: (state: HaState) => void): () => void {
    this.#listeners.add(listener);
    return () => this.#listeners.delete(listener);
  }

  becomeActive(term: Term): void {
    this.#leader.claim(undefined);
    this.#activeTerm = term;
    this.#log.info('this node is active', { term });
    this.#set({ role: 'active', epoch: term, sinceMs: this.#clock.nowMs() });
  }

  /**
   * @param leader as the list of members on the disk says; others hear of it once it has proved who it is
   * @param end counts where this node was active
   */
  becomeStandby(leader: NodeAddress | undefined, end: LeadEnd = 'outvoted'): void {
    this.#leader.claim(leader);
    if (this.#state.role === 'active') {
      const [level, why] = ENDS[end];
      this.#log[level]('this node is no longer active', { why });
      this.#activeTerm = 0;
      this.#set({ role: 'standby' });
    }
    this.#followLeader();
  }

  /** See `HaState.isCutOff`. */
  setCutOff(isCutOff: boolean): void {
    this.#leader.setCutOff(isCutOff);
    this.#followLeader();
  }

  #followLeader(): void {
    const state = this.#leader.standbyAfter(this.#state);
    if (state) this.#set(state);
  }

  #set(state: HaState): void {
    this.#state = state;
    for (const listener of this.#listeners) listener(state);
  }
}
