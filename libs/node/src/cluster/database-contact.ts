import type { Log } from '@coffer/kernel';
import { PeerReports, Probes } from '@coffer/cluster';
import type { ForwardChannel } from '@coffer/cluster';
import type { NodeAddress } from '@coffer/storage';

/** How often `DatabaseContact.tick` is called, in milliseconds. Ticks come late on a busy machine, as responses do. */
export const CONTACT_TICK_MS = 100;

const CUT_OFF_TICKS = 10;
const PROBE_TICKS = 2;
/** A node that has just taken the lock, or has just been unsealed, may not have opened its cluster port yet. */
const START_TICKS = 20;
/** A renewal of the lock that is seen so long after the leader's last response was made after it, too. */
const RENEWAL_TICKS = 8;
/** A node reports that its database responds for so long after the last response. The lock is used more often. */
const CONNECTED_TICKS = 8;
const NOTICE_TICKS = 12;
/** Nodes that were last heard so long before the database fell silent are gone. */
const GONE_TICKS = 30;

export interface DatabaseContactHost {
  /** The other node that the lock names. */
  leader(): NodeAddress | undefined;
  /** Counts the responses of the database. */
  responses(): number;
  /** Counts how often another node was seen to renew the lock. */
  renewals(): number;
}

/**
 * Tells a partition from a failover, for nodes that share a database. Requests wait through a failover of the leader or
 * of the database; a node that is cut off rejects them.
 */
export class DatabaseContact {
  readonly #host: DatabaseContactHost;
  readonly #probes: Probes;
  readonly #reports = new PeerReports(CUT_OFF_TICKS, NOTICE_TICKS);
  #now = 0;
  #leaderId: string | undefined;
  #leaderAt = 0;
  #responses = 0;
  #databaseAt = 0;
  #renewals = 0;
  #renewalAt = 0;
  #peers: readonly string[] = [];

  constructor(host: DatabaseContactHost, channel: Pick<ForwardChannel, 'serve' | 'probe'>, log: Log) {
    this.#host = host;
    this.#probes = new Probes(
      channel,
      {
        isConnected: () => this.#now - this.#databaseAt < CONNECTED_TICKS,
        responded: (nodeId, isConnected) => {
          this.#reports.note(nodeId, isConnected, this.#now);
          if (nodeId === this.#leaderId) this.#leaderAt = this.#now;
        },
        probedBy: (nodeId, isConnected) => this.#reports.note(nodeId, isConnected, this.#now),
      },
      log,
    );
  }

  /** The leader does not respond, yet goes on renewing its lock: nobody will take its place. */
  get lacksLeader(): boolean {
    if (this.#leaderId === undefined) return false;
    return this.#now - this.#leaderAt >= CUT_OFF_TICKS && this.#renewalAt - this.#leaderAt >= RENEWAL_TICKS;
  }

  /** The database does not respond, there are other nodes, and none of them reports the same. */
  get lacksDatabase(): boolean {
    if (this.#now - this.#databaseAt < CUT_OFF_TICKS) return false;
    if (this.#peers.length === 0) return this.#leaderId !== undefined;
    return !this.#peers.some((nodeId) => this.#reports.sharesOutage(nodeId, this.#databaseAt, this.#now));
  }

  /** The node begins to take part in the election. */
  reset(): void {
    this.#leaderId = undefined;
    this.#databaseAt = this.#now;
  }

  tick(): void {
    const now = ++this.#now;
    const [leader, responses, renewals] = [this.#host.leader(), this.#host.responses(), this.#host.renewals()];
    if (responses !== this.#responses) this.#databaseAt = now;
    if (renewals !== this.#renewals) this.#renewalAt = now;
    if (leader?.nodeId !== this.#leaderId) this.#leaderAt = now + START_TICKS;
    this.#responses = responses;
    this.#renewals = renewals;
    this.#leaderId = leader?.nodeId;
    this.#peers = this.#reports.keepSince(this.#databaseAt - GONE_TICKS);
    if (leader && now % PROBE_TICKS === 0) this.#probes.send(leader);
  }
}
