import type { NodeAddress } from '@coffer/storage';
import type { PeerId } from 'raft-ts';
import { encodeAnnounce } from '../disk/payload.codec.ts';
import { ClockWatch } from './clocks/clock-watch.ts';
import { ClusterSpace } from './storage/cluster-space.ts';
import type { DiskKeeper } from './storage/disk-keeper.ts';
import type { HaRole } from './leadership/ha-role.ts';
import { LeaderContact } from './leadership/leader-contact.ts';
import { MembershipManager } from './members/membership-manager.ts';
import { notActive } from './node-errors.ts';
import type { Proposals } from './requests/proposals.ts';
import { QuorumWatch } from './leadership/quorum-watch.ts';
import { isOnly } from '../disk/members.ts';
import { ClusterVerifier } from './integrity/cluster-verifier.ts';
import { DigestWatch } from './integrity/digest-watch.ts';
import type { RaftNodeParts, RaftSession } from './raft-session.ts';
import { Renumbering } from './members/renumbering.ts';
import { RestoreRunner } from './snapshots/restore-runner.ts';

/** The node that is looked after. */
export interface KeptNode {
  readonly parts: RaftNodeParts;
  readonly self: NodeAddress;
  readonly tickMs: number;
  readonly keeper: DiskKeeper;
  readonly role: HaRole;
  readonly proposals: Proposals;
  /** Undefined while the node takes no part in the cluster. */
  readonly session: () => RaftSession | undefined;
  readonly stepDown: () => Promise<void>;
  /** The node has another number from now on. */
  readonly renumber: (peer: PeerId) => Promise<void>;
}

/** What a node looks after while it takes part: members, clocks, quorum, leader contact, its number, and restores. */
export class NodeUpkeep {
  readonly members: MembershipManager;
  readonly clocks: ClockWatch;
  readonly renumbering: Renumbering;
  readonly restores: RestoreRunner;
  readonly contact: LeaderContact;
  readonly space: ClusterSpace;
  readonly verifier: ClusterVerifier;
  readonly #digests: DigestWatch;
  readonly #quorum: QuorumWatch;

  constructor(node: KeptNode) {
    const { config, clock, log, transport } = node.parts;
    const { forward } = transport;
    this.#digests = digestsOf(node, () => this.members.echoes());
    this.members = membersOf(node, (peer) => this.members.mayLead(peer), this.#digests);
    this.verifier = new ClusterVerifier(
      { nodeId: node.self.nodeId, disk: () => node.keeper.disk, scrub: () => node.keeper.scrubber.now() },
      forward,
      clock,
    );
    this.clocks = clocksOf(node);
    this.space = spaceOf(node, this.members);
    this.contact = new LeaderContact(
      {
        tickMs: node.tickMs,
        selfPeer: () => selfPeer(node.keeper),
        leader: () => node.session()?.driver.standing.leader ?? 0,
        members: () => node.keeper.found?.members,
      },
      forward,
      clock,
      log,
    );
    const leaderlessMs = (): number => node.session()?.leaderlessMs() ?? 0;
    this.#quorum = new QuorumWatch({ leaderlessMs, autopilot: () => this.members.autopilot() }, clock, log);
    this.restores = new RestoreRunner({
      disk: () => node.keeper.disk,
      activeTerm: () => node.role.activeTerm,
      propose: (data, epoch) => node.proposals.enter(data, epoch),
      hold: (isHeld) => node.proposals.hold(isHeld),
      entryBytesMax: config.entryBytesMax,
      log,
    });
    this.renumbering = new Renumbering(
      {
        self: node.self,
        disk: () => node.keeper.found,
        adopt: node.renumber,
        active: () => node.role.activeTerm !== 0,
        give: (address, former) => this.members.renumber(address, former),
      },
      forward,
      clock,
      log,
    );
  }

  /** To be called with each tick. */
  tend(): void {
    this.renumbering.tend();
    this.members.tend();
    this.space.tick();
    this.#digests.tick();
    this.clocks.tend();
    this.#quorum.tend();
    this.contact.tick();
    this.restores.tend();
  }
}

function membersOf(node: KeptNode, mayLead: (peer: PeerId) => boolean, digests: DigestWatch): MembershipManager {
  const { parts, keeper, role, proposals, session } = node;
  return new MembershipManager(
    {
      self: node.self,
      tickMs: node.tickMs,
      appliedIndex: () => keeper.found?.applied ?? 0,
      storage: () => ({
        space: keeper.space.report(),
        digest: keeper.found?.digests.at(keeper.found.applied),
        isDamaged: keeper.scrubber.damage !== undefined,
      }),
      integrity: (nodeId) => digests.status(nodeId),
      stepDown: node.stepDown,
      handOver: async (to) => session()?.handOver((peer) => peer === to && mayLead(peer)),
      selfPeer: () => selfPeer(keeper),
      members: () => keeper.members,
      // While the disk is being reopened, the members may be out of date.
      raftStatus: () => keeper.found && session()?.raft.status(),
      active: () => role.activeTerm !== 0,
      leaderAddress: () => session()?.leaderAddress(),
      change: (steps, context) => {
        const running = session();
        if (running === undefined) throw notActive();
        return running.changeMembers(steps, context);
      },
      announce: async (peer, address) => void (await proposals.enter(encodeAnnounce(peer, address))),
    },
    parts.transport.forward,
    parts.clock,
    parts.log,
  );
}

function digestsOf({ self, parts, keeper }: KeptNode, heartbeats: MembershipManager['echoes']): DigestWatch {
  return new DigestWatch({
    nodeId: self.nodeId,
    clock: parts.clock,
    log: parts.log,
    members: () => [...new Set(keeper.found?.members.list.map(({ nodeId }) => nodeId))],
    heartbeats,
    digestAt: (index) => keeper.found?.digests.at(index),
    isDamaged: () => keeper.scrubber.damage !== undefined,
  });
}

function spaceOf({ self, parts, keeper, proposals }: KeptNode, members: MembershipManager): ClusterSpace {
  return new ClusterSpace({
    nodeId: self.nodeId,
    clock: parts.clock,
    own: () => keeper.space.report(),
    voters: () => {
      const { list, membership } = keeper.disk.members;
      return list.filter(({ peer }) => membership.voters.includes(peer)).map(({ nodeId }) => nodeId);
    },
    heartbeats: () => members.echoes(),
    log: () => keeper.found?.log,
    pendingBytes: () => proposals.pendingBytes,
  });
}

function clocksOf({ parts, keeper, session, stepDown }: KeptNode): ClockWatch {
  return new ClockWatch(
    {
      leads: () => session()?.leads === true,
      leaderAddress: () => session()?.leaderAddress(),
      isMember: (nodeId) => keeper.found?.members.list.some((member) => member.nodeId === nodeId) === true,
      // Where more than one votes, another one is there whenever this node leads.
      alone: () => keeper.found !== undefined && isOnly(keeper.found.members, selfPeer(keeper)),
      handOver: stepDown,
    },
    parts.transport.forward,
    parts.clock,
    parts.log,
  );
}

/** 0 for a node that belongs to no cluster. */
const selfPeer = (keeper: DiskKeeper): PeerId => keeper.found?.identity?.peer ?? 0;
