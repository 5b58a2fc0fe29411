import type { ForwardChannel } from '@coffer/cluster';
import { within } from '@coffer/kernel';
import type { Clock, Log } from '@coffer/kernel';
import type { HaCoordinator } from '@coffer/storage';

/** What a standby tells the active node of itself. */
export interface StandbyWord {
  readonly apiAddress: string;
  readonly clusterAddress: string;
  readonly hostname: string;
  readonly version: string;
  /** The newest data format that it supports. */
  readonly format?: number;
}

export interface KnownStandby extends StandbyWord {
  readonly nodeId: string;
  /** When it last told, in milliseconds since 1970. */
  readonly atMs: number;
}

const KIND = 'cluster/standby';
const TELL_EVERY_MS = 1000;
const ANSWER_MS_MAX = 5000;
/** A standby that is silent for so long is gone: nobody else says so where there is no list of members. */
const GONE_MS = 10_000;
/** Nothing tells a lost node from a retired one, so a silent one is reported only for so long. */
const MISSING_MS_MAX = 3_600_000;
const STANDBYS_MAX = 1000;
const TEXT_LENGTH_MAX = 256;

/** The standbys of a database that nodes share. Each tells the active node once a second that it is there. */
export class StandbyList {
  readonly #ha: HaCoordinator;
  readonly #forward: ForwardChannel;
  readonly #own: StandbyWord;
  readonly #clock: Clock;
  readonly #log: Log;
  /** By cluster address: a node has another name after each start. */
  readonly #known = new Map<string, KnownStandby & { readonly heardMs: number }>();
  /** By cluster address: when a standby, or the former active node, was last known to run. */
  readonly #seenMs = new Map<string, number>();
  #toldMs = -Infinity;

  constructor(ha: HaCoordinator, forward: ForwardChannel, own: StandbyWord, clock: Clock, log: Log) {
    this.#ha = ha;
    this.#forward = forward;
    this.#own = own;
    this.#clock = clock;
    this.#log = log;
    forward.serve(KIND, (payload, nodeId) => {
      const word = readWord(payload);
      if (word && (word.format ?? 0) < (own.format ?? 0) && !this.#known.has(word.clusterAddress))
        log.warn('a standby runs an older release: upgrade it', { address: word.apiAddress });
      if (word && (this.#known.has(word.clusterAddress) || this.#known.size < STANDBYS_MAX))
        this.#known.set(word.clusterAddress, { ...word, nodeId, atMs: clock.nowMs(), heardMs: clock.monotonicMs() });
      if (word && this.#known.has(word.clusterAddress)) this.#seenMs.set(word.clusterAddress, clock.monotonicMs());
      return Promise.resolve(new Uint8Array(0));
    });
  }

  /** On the active node; empty elsewhere. */
  list(): readonly KnownStandby[] {
    if (this.#ha.state().role !== 'active') this.#known.clear();
    const sinceMs = this.#clock.monotonicMs() - GONE_MS;
    for (const [address, { heardMs }] of this.#known) if (heardMs < sinceMs) this.#known.delete(address);
    return [...this.#known.values()];
  }

  /** On the active node: the cluster addresses of the nodes that have fallen silent. */
  missing(): readonly string[] {
    const nowMs = this.#clock.monotonicMs();
    // The former active node may have been this one, before its restart.
    this.#seenMs.delete(this.#own.clusterAddress);
    for (const [address, seenMs] of this.#seenMs) if (nowMs - seenMs > MISSING_MS_MAX) this.#seenMs.delete(address);
    return [...this.#seenMs].filter(([, seenMs]) => nowMs - seenMs > GONE_MS).map(([address]) => address);
  }

  /** To be called often while the node is unsealed. */
  tend(): void {
    const state = this.#ha.state();
    const nowMs = this.#clock.monotonicMs();
    if (state.role === 'active' || !state.leader || nowMs - this.#toldMs < TELL_EVERY_MS) return;
    this.#toldMs = nowMs;
    const { leader } = state;
    this.#seenMs.clear();
    this.#seenMs.set(leader.clusterAddress, nowMs);
    const payload = Buffer.from(JSON.stringify(this.#own));
    within(this.#clock, ANSWER_MS_MAX, new Error('timed out'), (signal) =>
      this.#forward.call(leader, KIND, payload, signal),
    ).catch((error: unknown) => this.#log.debug('failed to send a heartbeat to the active node', { error }));
  }
}

/** Undefined for what is none, say of another version. */
function readWord(payload: Uint8Array): StandbyWord | undefined {
  try {
    const raw = JSON.parse(Buffer.from(payload).toString('utf8')) as Partial<Record<keyof StandbyWord, unknown>> | null;
    const { apiAddress, clusterAddress, hostname, version, format } = raw ?? {};
    if (!isShort(apiAddress) || !isShort(clusterAddress) || !isShort(hostname) || !isShort(version)) return undefined;
    return { apiAddress, clusterAddress, hostname, version, ...(typeof format === 'number' ? { format } : {}) };
  } catch (error) {
    if (error instanceof SyntaxError) return undefined;
    throw error;
  }
}

const isShort = (text: unknown): text is string => typeof text === 'string' && text.length <= TEXT_LENGTH_MAX;
