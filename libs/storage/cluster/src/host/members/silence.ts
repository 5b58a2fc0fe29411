import type { Clock } from '@coffer/kernel';
import { StorageError } from '@coffer/storage';
import type { PeerId } from 'raft-ts';
import type { Member, Members } from '../../disk/members.ts';
import { MembershipError } from '../../membership.ts';
import type { MembershipHost } from './membership-manager.ts';
import { electionTicks } from '../timing.ts';

/**
 * A member that was silent for so many election timeouts is gone: a node of its name may
 * replace it, and nobody counts on its vote. One that is only busy would be out of the cluster.
 */
const GONE_ELECTIONS = 2;

/** On the leader: who of the others is gone, and who only said nothing for a moment. */
export class Silence {
  readonly #host: Pick<MembershipHost, 'members' | 'raftStatus' | 'selfPeer' | 'tickMs'>;
  readonly #clock: Clock;
  readonly #rest: () => Promise<void>;
  #ticks = 0;

  /** @param rest waits for a moment; rejects where another leads after it */
  constructor(
    host: Pick<MembershipHost, 'members' | 'raftStatus' | 'selfPeer' | 'tickMs'>,
    clock: Clock,
    rest: () => Promise<void>,
  ) {
    this.#host = host;
    this.#clock = clock;
    this.#rest = rest;
  }

  tick(): void {
    this.#ticks++;
  }

  /**
   * Resolves as soon as enough others were heard since it was called.
   *
   * @throws MembershipError, StorageError `not-active`
   */
  async mustKeepMajority(peer: PeerId, what: 'remove' | 'demote'): Promise<void> {
    const [startMs, startTicks] = [this.#clock.monotonicMs(), this.#ticks];
    // In ticks on both sides: on a busy machine they come late.
    const isSilent = (voter: PeerId): boolean =>
      voter !== this.#host.selfPeer() && this.#silentTicks(voter) >= this.#ticks - startTicks;
    for (;;) {
      const members = this.#host.members();
      const reason = whyVoteIsNeeded(members, peer, isSilent);
      if (reason === undefined) return;
      if (members.membership.voters.length === 1 || this.#clock.monotonicMs() - startMs >= this.#goneMs) {
        const nodeId = members.list.find((member) => member.peer === peer)?.nodeId ?? '';
        throw new MembershipError(`cannot ${what} ${nodeId}: ${reason}`);
      }
      await this.#rest();
    }
  }

  /** Since the last word from another member, or since this node leads. */
  #silentTicks(peer: PeerId): number {
    return this.#host.raftStatus()?.progress.find((each) => each.peer === peer)?.silentTicks ?? Infinity;
  }

  get #electionMs(): number {
    return electionTicks(this.#host.tickMs) * this.#host.tickMs;
  }

  get #goneMs(): number {
    return GONE_ELECTIONS * this.#electionMs;
  }

  /** Resolves once the member was silent for long enough. @throws StorageError `conflict` as soon as it is heard */
  async mustBeGone({ peer, nodeId }: Member): Promise<void> {
    const living = new StorageError('conflict', `a running node already has the ID ${nodeId}`);
    if (peer === this.#host.selfPeer()) throw living;
    // Silence is counted in ticks, which come late on a busy machine: so is the time that it is compared with.
    const start = this.#ticks;
    for (;;) {
      const silentMs = this.#silentTicks(peer) * this.#host.tickMs;
      if (silentMs >= this.#goneMs) return;
      if (silentMs + this.#electionMs < (this.#ticks - start) * this.#host.tickMs) throw living;
      await this.#rest();
    }
  }
}

/**
 * Whether the cluster can do without a member's vote. That of a living one may be what it needs while others are down;
 * that of a dead one never is, since the leader has a majority without it.
 *
 * @param isSilent whether a member is not heard
 * @returns why not, for the operator; undefined if it can
 */
function whyVoteIsNeeded(
  { membership, list }: Members,
  peer: PeerId,
  isSilent: (peer: PeerId) => boolean,
): string | undefined {
  const { voters } = membership;
  if (!voters.includes(peer)) return undefined;
  const left = voters.filter((voter) => voter !== peer);
  if (left.length === 0) return 'it is the only voter';
  const silent = left.filter(isSilent);
  if (silent.length * 2 < left.length) return undefined;
  const names = list.flatMap((member) => (silent.includes(member.peer) ? [member.nodeId] : [])).join(', ');
  return (
    `the cluster would lose quorum: of the ${String(left.length)} remaining voters, no response from ${names}; ` +
    'start or remove the failed nodes first'
  );
}
