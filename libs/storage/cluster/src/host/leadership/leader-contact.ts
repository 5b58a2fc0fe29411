import type { Clock, Log } from '@coffer/kernel';
import type { PeerId } from 'raft-ts';
import type { ForwardChannel } from '../../cluster.ts';
import type { Members } from '../../disk/members.ts';
import { PeerReports, Probes } from './probes.ts';

/*
 * Times are in raft's ticks, of 20 ms at a performance multiplier of 1. Ticks come late on a busy machine, and a pause
 * of this process counts as one: only time in which a response could have been read is held against the others.
 */
/** Without contact to the leader for so long, a node is cut off, unless an election is possible. */
const CUT_OFF_TICKS = 50;
/** A node that has just started has connections to open first. */
const START_TICKS = 100;
/** How often the leader is probed. */
const LEADER_TICKS = 10;
/** Without contact for so long, all voters are probed, as often as `SEARCH_TICKS`. */
const SUSPECT_TICKS = 15;
const SEARCH_TICKS = 5;
/** A node reports that it is connected for so long after its last contact. */
const CONNECTED_TICKS = 20;
/** A voter that still reports so, this long after contact was lost here, follows a leader that is out of reach. */
const NOTICE_TICKS = 40;

export interface LeaderContactHost {
  readonly tickMs: number;
  selfPeer(): PeerId;
  /** By raft; 0 where none is known. */
  leader(): PeerId;
  members(): Members | undefined;
}

/**
 * Tells an election from a partition. A node is cut off when no round trip to a leader has succeeded for a second, and
 * the voters that it reaches and that lack a leader, too, are no majority: then waiting brings it none.
 */
export class LeaderContact {
  readonly #host: LeaderContactHost;
  readonly #clock: Clock;
  readonly #probes: Probes;
  readonly #reports = new PeerReports(CUT_OFF_TICKS, NOTICE_TICKS);
  #now = 0;
  #contactAt = START_TICKS;
  #askedVotersAt = -Infinity;
  /** What others are told goes by the clock: a node that was paused must not vouch for a leader. */
  #contactMs = -Infinity;

  constructor(host: LeaderContactHost, channel: Pick<ForwardChannel, 'serve' | 'probe'>, clock: Clock, log: Log) {
    this.#host = host;
    this.#clock = clock;
    this.#probes = new Probes(
      channel,
      {
        isConnected: () => host.leader() !== 0 && clock.monotonicMs() - this.#contactMs < CONNECTED_TICKS * host.tickMs,
        responded: (nodeId, isConnected) => {
          this.#reports.note(nodeId, isConnected, this.#now);
          if (nodeId === this.#leaderId()) this.#hadContact();
        },
        probedBy: (_nodeId, _isConnected, isFirst) => {
          // It may complete the majority: requests that follow its unsealing wait for the election.
          if (isFirst) this.#contactAt = Math.max(this.#contactAt, this.#now);
        },
      },
      log,
    );
  }

  get isCutOff(): boolean {
    return this.#now - this.#contactAt >= CUT_OFF_TICKS && !this.#mayElect();
  }

  /** The node begins to take part in the cluster. */
  reset(): void {
    this.#contactAt = this.#now + START_TICKS;
    this.#contactMs = -Infinity;
    this.#askedVotersAt = -Infinity;
    this.#probes.reset();
  }

  tick(): void {
    const now = ++this.#now;
    const [self, leader, members] = [this.#host.selfPeer(), this.#host.leader(), this.#host.members()];
    // A leader without a majority steps down by itself. One that is not in the list here yet cannot be probed.
    if (leader === self || (leader !== 0 && this.#leaderId() === undefined)) this.#hadContact();
    if (members === undefined) return;
    const isSearching = leader === 0 || now - this.#contactAt >= SUSPECT_TICKS;
    // Also while all is well, so that the connections are open when they are needed.
    const asksVoters = now - this.#askedVotersAt >= (isSearching ? SEARCH_TICKS : CUT_OFF_TICKS);
    if (asksVoters) this.#askedVotersAt = now;
    if (!asksVoters && now % LEADER_TICKS !== 0) return;
    const { voters, votersOutgoing } = members.membership;
    for (const { peer, nodeId, apiAddress, clusterAddress } of members.list) {
      const isAsked = peer === leader || (asksVoters && (voters.includes(peer) || votersOutgoing.includes(peer)));
      if (isAsked && peer !== self) this.#probes.send({ nodeId, apiAddress, clusterAddress });
    }
    this.#reports.keepSince(now - CUT_OFF_TICKS);
  }

  #hadContact(): void {
    this.#contactAt = this.#now;
    this.#contactMs = this.#clock.monotonicMs();
  }

  #leaderId(): string | undefined {
    return this.#nodeIdOf(this.#host.leader());
  }

  #nodeIdOf(peer: PeerId): string | undefined {
    return this.#host.members()?.list.find((member) => member.peer === peer)?.nodeId;
  }

  #mayElect(): boolean {
    const lacksLeader = (peer: PeerId): boolean =>
      peer === this.#host.selfPeer() ||
      this.#reports.sharesOutage(this.#nodeIdOf(peer) ?? '', this.#contactAt, this.#now);
    const isMajority = (voters: readonly PeerId[] = []): boolean =>
      voters.length === 0 || voters.filter(lacksLeader).length * 2 > voters.length;
    const membership = this.#host.members()?.membership;
    return isMajority(membership?.voters) && isMajority(membership?.votersOutgoing);
  }
}
