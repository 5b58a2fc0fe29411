import type { Clock, Log, MaybePromise } from '@coffer/kernel';
import { StorageError, type NodeAddress } from '@coffer/storage';
import type { PeerId } from 'raft-ts';
import type { Exclusion, JoinGrant } from '../../cluster.ts';
import type { LevelDisk } from '../../disk/level-disk.ts';
import type { Member } from '../../disk/members.ts';
import type { ClusterLinks } from '../cluster-links.ts';
import type { Conditions } from '../conditions.ts';
import { LEFT_OUT } from '../node-figures.ts';

/** A node that joined waits so long to become a voter; it is a member without that, and autopilot may take its time. */
const PROMOTION_MS_MAX = 1000;
/**
 * For so long this node must have heard no leader, in milliseconds, before it believes that the cluster goes on without
 * it: one member can be wrong, or recovered by mistake, and a majority that lives needs nobody's leave.
 */
const LEADERLESS_MS = 2000;

export interface BelongingHost {
  readonly self: NodeAddress;
  readonly clock: Clock;
  readonly log: Log;
  readonly links: ClusterLinks;
  readonly conditions: Conditions;
  /** The disk, while it is open. */
  disk(): LevelDisk | undefined;
  /** Takes part from now on, if it does not already. */
  run(): void;
  /** Whether it takes part and can. */
  running(): boolean;
  /** For how long it has taken part without knowing a leader, in milliseconds. */
  leaderlessMs(): number;
  disconnect(): Promise<void>;
  readBarrier(signal: AbortSignal): MaybePromise<void>;
}

/** How this node becomes a member of a cluster, and what it does when it is one no more. */
export class Belonging {
  /** It has joined, and may vote before it is unsealed. */
  isGuest = false;
  readonly #host: BelongingHost;
  readonly #listeners = new Set<() => void>();
  #joining = false;
  #leaving = false;
  /** Members that say that this node is none, since it last heard a leader. Not kept on the disk: they may be wrong. */
  readonly #excludedBy = new Set<PeerId>();

  constructor(host: BelongingHost) {
    this.#host = host;
  }

  /** See `RaftNode.onRemoved`. */
  onRemoved(listener: () => void): void {
    this.#listeners.add(listener);
  }

  /** See `RaftNode.join`. @throws StorageError `conflict`, or the signal's reason */
  async join(grant: JoinGrant, signal: AbortSignal): Promise<void> {
    if (this.#joining) throw new StorageError('conflict', 'this node is already joining');
    this.#joining = true;
    try {
      await this.#join(grant, signal);
    } catch (error) {
      // Nothing arrived: the next attempt gets another number.
      if (this.#host.disk()?.blank === true) await this.#host.disconnect();
      throw error;
    } finally {
      this.#joining = false;
    }
  }

  async #join({ clusterId, peerId, tls, peers }: JoinGrant, signal: AbortSignal): Promise<void> {
    const { links, conditions, clock, self } = this.#host;
    const disk = this.#host.disk();
    if (disk === undefined) throw new StorageError('closed', 'the storage is not open');
    const known = disk.identity;
    if (known?.clusterId !== clusterId || known.peer !== peerId) {
      if (!disk.blank) throw new StorageError('conflict', 'this node already has the data of a cluster');
      await this.#host.disconnect();
      await disk.adopt({ nodeId: self.nodeId, clusterId, peer: peerId });
    }
    links.introduce(peers);
    await links.open({ nodeId: self.nodeId, clusterId, peer: peerId }, disk.members, tls);
    this.isGuest = true;
    this.#host.run();
    const own = (): Member | undefined => disk.members.list.find((member) => member.peer === peerId);
    await conditions.until(() => own() !== undefined, signal);
    signal.throwIfAborted();
    await this.#upToDate(signal);
    const patience = new AbortController();
    const cancel = clock.after(PROMOTION_MS_MAX, () => patience.abort());
    await conditions.until(() => own()?.promote !== true, AbortSignal.any([signal, patience.signal]));
    cancel();
  }

  /** Waits until the state here is the cluster's, however long that takes. */
  async #upToDate(signal: AbortSignal): Promise<void> {
    for (;;) {
      signal.throwIfAborted();
      try {
        return await this.#host.readBarrier(signal);
      } catch (error) {
        if (!(error instanceof StorageError) || !this.#host.running()) throw error;
        this.#host.log.debug("waiting for the cluster's data", { error });
      }
    }
  }

  /** Whether the cluster goes on without this node, as far as it can tell. */
  get outside(): boolean {
    if (this.#host.disk()?.identity?.removed === true) return true;
    return this.#excludedBy.size > 0 && this.#host.leaderlessMs() > LEADERLESS_MS;
  }

  /**
   * A member says that this node is none. One alone may be wrong, or its disk was written by somebody else: only most
   * of the other voters together can have removed this node.
   */
  excluded(by: PeerId, why: Exclusion): void {
    const { log } = this.#host;
    if (this.#host.leaderlessMs() <= LEADERLESS_MS) {
      this.#excludedBy.clear();
      return;
    }
    if (this.#excludedBy.size === 0) {
      log.error(
        'a peer reports that this node is not a member: if so, back up and empty its storage directory to rejoin',
        { member: by, why: why === 'lineage' ? 'a raft/peers.json does not list it' : 'it was removed' },
      );
    }
    this.#excludedBy.add(by);
    const disk = this.#host.disk();
    const others = disk?.members.membership.voters.filter((voter) => voter !== disk.identity?.peer) ?? [];
    const saying = others.filter((voter) => this.#excludedBy.has(voter));
    if (why === 'removed' && saying.length * 2 > others.length) this.removed();
  }

  /** The core says that this disk went back, or that the others did and went on without what is here. */
  leftOut(why: keyof typeof LEFT_OUT): void {
    const { log } = this.#host;
    log.error(LEFT_OUT[why]);
    // A disk that cannot be written fails with the next write, too; and after a restart the leader says it again.
    this.#host
      .disk()
      ?.mark(why)
      .catch((error: unknown) => log.warn('failed to persist the removal of this node', { error }));
  }

  /** Takes no further part, for good: what a removed node says would only disturb the others. */
  removed(): void {
    const { log } = this.#host;
    const disk = this.#host.disk();
    if (this.#leaving || disk?.identity === undefined || disk.identity.removed === true) return;
    this.#leaving = true;
    log.error('this node was removed from the cluster: to rejoin, back up and empty its storage directory');
    disk
      .mark('removed')
      .then(() => this.#host.disconnect())
      .then(
        () => {
          for (const listener of this.#listeners) listener();
        },
        (error: unknown) => log.error('failed to leave the cluster cleanly', { error }),
      )
      .finally(() => {
        this.#leaving = false;
      });
  }
}
