import type { OtherNodes } from '@coffer/core-api';
import { workForCore } from '@coffer/core-engine-host';
import { encodeJson, parseFrozen } from '@coffer/core-records';
import { AssertionFailure, within } from '@coffer/kernel';
import type { Clock, Log } from '@coffer/kernel';
import type { HaCoordinator, NodeAddress } from '@coffer/storage';
import type { NodeServices } from '../services.ts';

const CALL = 'managed-key-faults';
/** After a check that found a fault, and after one that found none. A KMS bills each test signature. */
const PAUSE_MS = { failing: 10_000, working: 1000 };
const CALL_MS_MAX = 15_000;

type KeyFaults = Pick<NodeServices['managedKeys']['faults'], 'failing' | 'needsTest' | 'test'>;

export interface SigningCheckDeps {
  readonly ha: Pick<HaCoordinator, 'state'>;
  readonly nodes: Pick<OtherNodes, 'list' | 'askNode' | 'answer'>;
  readonly clock: Clock;
  readonly log: Log;
  /** Undefined while this node serves no clients. */
  readonly faults: () => KeyFaults | undefined;
  /** Whether this node could lead, apart from its managed keys. */
  readonly mayLead: () => boolean;
}

/**
 * Finds out whether another node can sign with more managed keys than this one. A key that fails everywhere counts
 * against no node, so it moves no leadership, and blocks no transfer for another reason.
 */
export class SigningCheck {
  readonly #deps: SigningCheckDeps;
  /** The fewest keys that failed on another node which could lead. */
  #fewestElsewhere = Infinity;
  /** By the monotonic clock; infinite during a check. */
  #nextMs = 0;

  constructor(deps: SigningCheckDeps) {
    this.#deps = deps;
    deps.nodes.answer(CALL, async (ids) => {
      const failing = deps.mayLead() ? await deps.faults()?.test(parseFrozen(ids) as readonly string[]) : undefined;
      return encodeJson({ failing });
    });
  }

  /** For `HaCoordinator.unfitWhile`, whose polling also starts the checks. */
  fault(): string | undefined {
    const faults = this.#deps.faults();
    if (!faults) return undefined;
    if (faults.failing.size === 0) this.#fewestElsewhere = Infinity;
    if (faults.needsTest && this.#deps.clock.monotonicMs() >= this.#nextMs) void workForCore(() => this.#check(faults));
    return faults.failing.size > this.#fewestElsewhere
      ? 'a managed key signs on another node, but not here'
      : undefined;
  }

  /** None without a leader, which has to permit each login to an HSM. With a database, a standby knows only that. */
  #others(): readonly NodeAddress[] {
    const [state, listed] = [this.#deps.ha.state(), this.#deps.nodes.list()];
    if (state.role === 'active') return listed;
    const { leader } = state;
    return leader ? [leader, ...listed.filter(({ nodeId }) => nodeId !== leader.nodeId)] : [];
  }

  async #check(faults: KeyFaults): Promise<void> {
    const { clock, log } = this.#deps;
    const others = this.#others();
    if (others.length === 0 && this.#deps.ha.state().role !== 'active') return;
    this.#nextMs = Infinity;
    let pauseMs = PAUSE_MS.failing;
    try {
      const ids = await faults.test();
      if (ids.length === 0) pauseMs = PAUSE_MS.working;
      const counts = ids.length === 0 ? [] : await Promise.all(others.map((node) => this.#failuresOn(node, ids)));
      // The provider may have recovered for all nodes since this one tried it.
      if (Math.min(...counts) < ids.length) await faults.test();
      this.#fewestElsewhere = Math.min(...counts);
    } catch (error) {
      if (error instanceof AssertionFailure) throw error;
      if (this.#deps.faults() === faults) log.warn('failed to test the managed keys', { error });
    } finally {
      this.#nextMs = clock.monotonicMs() + pauseMs;
    }
  }

  /** @returns Infinity for a node that cannot lead or does not respond */
  async #failuresOn(node: NodeAddress, ids: readonly string[]): Promise<number> {
    const { nodes, clock, log } = this.#deps;
    try {
      const reply = await within(clock, CALL_MS_MAX, new Error('timed out'), (signal) =>
        nodes.askNode(node, CALL, encodeJson(ids), signal),
      );
      return (parseFrozen(reply) as { readonly failing?: readonly string[] }).failing?.length ?? Infinity;
    } catch (error) {
      log.debug('another node did not test its managed keys', { node: node.nodeId, error });
      return Infinity;
    }
  }
}
