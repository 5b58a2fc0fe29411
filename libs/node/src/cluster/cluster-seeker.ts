import { Backoff, BoundedCache, sleep } from '@coffer/kernel';
import type { Clock, Log, Random } from '@coffer/kernel';
import type { SealKey, SealManager } from '@coffer/barrier';
import { JoinClient, JoinError } from '@coffer/cluster';
import type { JoinChallenge, JoinGrant, JoinTarget, JoinTargets, RaftNode } from '@coffer/cluster';
import { told } from './cluster-errors.ts';
import { DATA_FORMAT } from '../version.ts';

const ASK_MS_MAX = 10_000;
/** How long unsealing a joining node waits for the state to arrive, in milliseconds. */
const COPY_MS_MAX = 30_000;
const PAUSE_MS = 800;
const PAUSE_MS_MAX = 3200;
/** A node that waits for its key asks again after so long: the cluster may have another one by now. */
const REFRESH_MS = 30_000;
const COMPLAINTS_MAX = 256;
/** For asking how the seal is now, and between two times: who gives a sealed node wrong shares makes it ask. */
const LEARN_MS_MAX = 3000;
const LEARN_MS_MIN = 5000;

/** Where a cluster is looked for, and what to join it as. */
interface Search {
  readonly targets: JoinTargets;
  readonly nonVoter: boolean;
}

export interface ClusterSeekerDeps {
  readonly raft: RaftNode;
  readonly clock: Clock;
  readonly random: Random;
  readonly log: Log;
}

/**
 * Asks other nodes for a cluster to join, or how the seal of the own one is now; what follows waits for the unseal
 * shares.
 */
export class ClusterSeeker {
  readonly #deps: ClusterSeekerDeps;
  readonly #client: JoinClient;
  readonly #seal: () => SealManager | undefined;
  readonly #ended = new AbortController();
  /** Ends the search that a client asked for last. */
  #instead = new AbortController();
  /** The cluster that this node waits to join. */
  #found: { readonly clusterId: string; readonly leader: string } | undefined;
  #foundBy: Search | undefined;
  /** Why each node could not be asked: said once, not with every try. */
  readonly #complaints = new BoundedCache<string, string>(COMPLAINTS_MAX);
  #copying: Promise<void> | undefined;
  #learning: Promise<void> | undefined;

  constructor(deps: ClusterSeekerDeps, seal: () => SealManager | undefined) {
    this.#deps = deps;
    this.#client = new JoinClient(deps.clock);
    this.#seal = seal;
  }

  /** In the background, until this node belongs to a cluster. */
  seek(targets: JoinTargets, nonVoter: boolean, signal: AbortSignal = this.#ended.signal): void {
    this.#seek(targets, nonVoter, signal).catch((error: unknown) => {
      if (!signal.aborted) this.#deps.log.error('stopped looking for a cluster to join', { error });
    });
  }

  /** The same, in the place of the last search that a client asked for: there is one at a time. */
  seekInstead(targets: JoinTargets, nonVoter: boolean): void {
    this.#instead.abort(new Error('superseded by another join attempt'));
    this.#instead = new AbortController();
    this.seek(targets, nonVoter, AbortSignal.any([this.#ended.signal, this.#instead.signal]));
  }

  /**
   * On a sealed member: from then on, shares and keys that do not fit what this node has on its disk are tried on the
   * seal that the cluster has now. Shares its answer for some seconds.
   */
  learnSeal(targets: JoinTargets): Promise<void> {
    return this.#learnFrom({ targets, nonVoter: false });
  }

  /** The same on a node that waits to join, from the nodes by which it found its cluster. */
  async learnFoundSeal(): Promise<void> {
    if (this.#foundBy) await this.#learnFrom(this.#foundBy);
  }

  #learnFrom(search: Search): Promise<void> {
    this.#learning ??= this.#askAll(search).finally(() => this.#restLearning());
    return this.#learning;
  }

  /** At once: one that is silent would take all the time. Nobody may be there: then what is known counts. */
  async #askAll({ targets, nonVoter }: Search): Promise<void> {
    const signal = AbortSignal.timeout(LEARN_MS_MAX);
    const asked = (await targets.now()).map(async (target) => {
      const failure = await this.#ask(targets, target, nonVoter, signal);
      if (failure) throw failure;
    });
    await Promise.any(asked).catch(() => undefined);
  }

  #restLearning(): void {
    this.#deps.clock.after(LEARN_MS_MIN, () => {
      this.#learning = undefined;
    });
  }

  stop(): void {
    this.#ended.abort(new Error('the node is shutting down'));
  }

  /**
   * Asks the nodes once: from then on shares given to this node are for that cluster, and it is not changed for another
   * one.
   *
   * @param given ends it early
   * @throws JoinError of the last node asked; `mismatch` where it is of another cluster than the one that was found
   */
  async find(targets: JoinTargets, nonVoter: boolean, given: AbortSignal = this.#ended.signal): Promise<void> {
    let failure: JoinError | undefined = new JoinError('unreachable', 'no node to join was found');
    for (const target of await targets.now()) {
      failure = await this.#ask(targets, target, nonVoter, given);
      if (!failure) return;
    }
    throw failure;
  }

  /** @returns what went wrong, which is logged */
  async #ask(
    targets: JoinTargets,
    target: JoinTarget,
    nonVoter: boolean,
    given: AbortSignal,
  ): Promise<JoinError | undefined> {
    try {
      const signal = AbortSignal.any([this.#ended.signal, given, AbortSignal.timeout(ASK_MS_MAX)]);
      const challenge = await this.#client.challenge(target, this.#deps.raft.self.nodeId, signal);
      this.#expect(challenge, target, (key) => told(() => this.#join(targets, target, nonVoter, key)));
      this.#foundBy = { targets, nonVoter };
      return undefined;
    } catch (error) {
      const failure = asJoinError(error);
      this.#complain(target, failure);
      return failure;
    }
  }

  /** @throws JoinError `mismatch` */
  #expect(challenge: JoinChallenge, { leaderApiAddress }: JoinTarget, join: (key: SealKey) => Promise<void>): void {
    const { clusterId, sealConfig, shareHashes, sealed: proof } = challenge;
    const own = this.#deps.raft.clusterId();
    if (own !== undefined && own !== clusterId)
      throw new JoinError(
        'mismatch',
        'this node already belongs to a cluster, and the target node belongs to a different one',
      );
    if (this.#found && this.#found.clusterId !== clusterId) {
      const text = `this node is waiting to join the cluster of ${this.#found.leader}: restart it to join a different one`;
      throw new JoinError('mismatch', text);
    }
    this.#seal()?.expectJoin({ sealConfig, shareHashes, proof }, join);
    if (!this.#found && own === undefined)
      this.#deps.log.info('found a cluster to join; the join completes when this node is unsealed', {
        leader: leaderApiAddress,
      });
    this.#found = { clusterId, leader: leaderApiAddress };
  }

  #complain({ leaderApiAddress: leader, address }: JoinTarget, error: JoinError): void {
    const who = `${leader} ${address ?? ''}`;
    if (this.#complaints.get(who) === error.message) return;
    this.#complaints.set(who, error.message);
    if (this.#deps.raft.clusterId() !== undefined) {
      this.#deps.log.info('failed to fetch the current seal configuration from a node', { leader, error });
      return;
    }
    this.#deps.log.warn('failed to join the cluster; retrying', { leader, error });
  }

  async #seek(targets: JoinTargets, nonVoter: boolean, signal: AbortSignal): Promise<void> {
    const { clock, raft, random } = this.#deps;
    const backoff = new Backoff(PAUSE_MS, PAUSE_MS_MAX, random);
    while (raft.clusterId() === undefined) {
      let pauseMs: number;
      try {
        await this.find(targets, nonVoter);
        // Nodes that start together do not refresh together.
        pauseMs = REFRESH_MS + random.below(REFRESH_MS);
      } catch (error) {
        // It was logged, and may be over in a moment.
        if (!(error instanceof JoinError)) throw error;
        pauseMs = backoff.next();
      }
      await sleep(clock, pauseMs, signal);
    }
  }

  /**
   * With the seal's key in hand: becomes a member and takes in the state. That may outlast the patience of whoever
   * unseals the node; then it goes on, and the next attempt to unseal waits for it again.
   */
  async #join(targets: JoinTargets, found: JoinTarget, nonVoter: boolean, key: SealKey): Promise<void> {
    const copying = (this.#copying ??= this.#copy(await this.#grant(targets, found, nonVoter, key)));
    const { clock, raft } = this.#deps;
    let cancel: (() => void) | undefined;
    const patience = new Promise<never>((_, reject) => {
      cancel = clock.after(COPY_MS_MAX, () => {
        const copies = 'this node has joined and is still copying the cluster’s data: unseal it again';
        const doubt = `If this persists, the other nodes cannot reach its cluster_addr, ${raft.self.clusterAddress}`;
        reject(new JoinError('refused', `${copies}. ${doubt}`));
      });
    });
    try {
      await Promise.race([copying, patience]);
    } finally {
      cancel?.();
    }
  }

  /** In the background. */
  #copy(grant: JoinGrant): Promise<void> {
    const { raft, log } = this.#deps;
    const copying = raft.join(grant, this.#ended.signal).finally(() => {
      this.#copying = undefined;
    });
    copying.then(
      () => log.info('joined the cluster', { clusterId: grant.clusterId, peerId: grant.peerId }),
      (error: unknown) => log.warn('failed to complete the join', { error }),
    );
    return copying;
  }

  /** Through the node that was found, or any other. */
  async #grant(targets: JoinTargets, found: JoinTarget, nonVoter: boolean, key: SealKey): Promise<JoinGrant> {
    const { raft } = this.#deps;
    let failure = new JoinError('unreachable', 'no node to join was found');
    for (const target of [found, ...(await targets.now())]) {
      const signal = AbortSignal.any([this.#ended.signal, AbortSignal.timeout(ASK_MS_MAX)]);
      try {
        const joiner = {
          address: raft.self,
          nonVoter,
          format: DATA_FORMAT,
          returns: raft.clusterId() !== undefined,
        };
        return await this.#client.join(target, joiner, key, signal);
      } catch (error) {
        failure = asJoinError(error);
        // Only a node that cannot be reached is a reason to ask another.
        if (failure.code !== 'unreachable') throw failure;
      }
    }
    throw failure;
  }
}

function asJoinError(error: unknown): JoinError {
  return error instanceof JoinError ? error : new JoinError('unreachable', 'timed out', { cause: error });
}
