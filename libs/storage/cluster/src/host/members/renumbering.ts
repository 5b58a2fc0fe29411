import { within } from '@coffer/kernel';
import type { Clock, Log } from '@coffer/kernel';
import { StorageError, type NodeAddress } from '@coffer/storage';
import type { PeerId } from 'raft-ts';
import type { ForwardChannel } from '../../cluster.ts';
import type { LevelDisk } from '../../disk/level-disk.ts';

const RENUMBER = 'cluster/renumber';
/** How often it asks for its number, and how long it waits for an answer, in milliseconds. */
const ASK_EVERY_MS = 500;
const ANSWER_MS_MAX = 2000;

export interface RenumberingHost {
  readonly self: NodeAddress;
  /** The disk, while it is open. */
  disk(): LevelDisk | undefined;
  /** Takes part under this number from now on, with the log and state that are here. */
  adopt(peer: PeerId): Promise<void>;
  active(): boolean;
  /** On the active node: see `MembershipManager.renumber`. */
  give(address: NodeAddress, former: PeerId): Promise<PeerId>;
}

/**
 * Brings a node back whose disk went back (see `Ready.outdated`): what it promised is bound to its number, so it asks
 * the active node for another one. Log and state stay: they are those of a node that was away for a while.
 */
export class Renumbering {
  readonly #host: RenumberingHost;
  readonly #forward: ForwardChannel;
  readonly #clock: Clock;
  readonly #log: Log;
  #askedAtMs = -Infinity;
  #asking = false;

  constructor(host: RenumberingHost, forward: ForwardChannel, clock: Clock, log: Log) {
    this.#host = host;
    this.#forward = forward;
    this.#clock = clock;
    this.#log = log;
    forward.serve(RENUMBER, (payload, from) => this.#asked(payload, from));
  }

  /** Called with each tick. */
  tend(): void {
    const disk = this.#host.disk();
    const nowMs = this.#clock.monotonicMs();
    if (disk?.identity?.outdated !== true || this.#asking || nowMs - this.#askedAtMs < ASK_EVERY_MS) return;
    this.#askedAtMs = nowMs;
    this.#asking = true;
    this.#ask(disk)
      .catch((error: unknown) => this.#log.debug('this node has not received a new Raft peer ID yet', { error }))
      .finally(() => {
        this.#asking = false;
      });
  }

  /** Asks all members, since this node no longer knows which one is active. */
  async #ask({ members, identity }: LevelDisk): Promise<void> {
    const { self } = this.#host;
    const payload = Buffer.from(JSON.stringify({ ...self, peer: identity?.peer }));
    const others = members.list.filter(({ nodeId }) => nodeId !== self.nodeId);
    const ask = async (member: NodeAddress, signal: AbortSignal): Promise<PeerId> => {
      const answer = await this.#forward.call(member, RENUMBER, payload, signal);
      const peer = Number(Buffer.from(answer).toString());
      if (!Number.isSafeInteger(peer) || peer <= 0)
        throw new StorageError('not-active', 'the node cannot assign Raft peer IDs');
      return peer;
    };
    const late = new StorageError('deadline', 'no response');
    const peer = await within(this.#clock, ANSWER_MS_MAX, late, (signal) =>
      Promise.any(others.map((member) => ask(member, signal))),
    );
    await this.#host.adopt(peer);
  }

  /** Answers with the number, or with nothing where this node is not active. */
  async #asked(payload: Uint8Array, from: string): Promise<Uint8Array> {
    if (!this.#host.active()) return new Uint8Array(0);
    const { peer, ...address } = JSON.parse(Buffer.from(payload).toString('utf8')) as Partial<Record<string, unknown>>;
    const { nodeId, apiAddress, clusterAddress } = address;
    // The sender is known by its certificate: nobody asks for another.
    if (nodeId !== from || typeof apiAddress !== 'string' || typeof clusterAddress !== 'string') {
      throw new StorageError('conflict', 'a node can request a Raft peer ID only for itself');
    }
    return Buffer.from(String(await this.#host.give({ nodeId: from, apiAddress, clusterAddress }, Number(peer))));
  }
}
