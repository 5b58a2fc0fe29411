import { ForwardError } from '@coffer/cluster';
import type { ForwardChannel } from '@coffer/cluster';
import { FIRST_DATA_FORMAT, encodeJson, parseFrozen } from '@coffer/core-records';
import { AssertionFailure, within } from '@coffer/kernel';
import type { Clock, Log } from '@coffer/kernel';
import type { HaCoordinator, NodeAddress } from '@coffer/storage';
import { addressOf } from './cluster/cluster-part.ts';
import type { ClusterPart } from './cluster/cluster-part.ts';
import { DATA_FORMAT } from './version.ts';

export interface PeerFormatsDeps {
  readonly ha: Pick<HaCoordinator, 'state'>;
  readonly cluster?: Pick<ClusterPart, 'standbys'>;
  readonly forward?: Pick<ForwardChannel, 'serve' | 'call'>;
  readonly clock: Clock;
  readonly log: Log;
  readonly holdsFormat?: boolean | undefined;
}

interface FormatReport {
  readonly format: number;
  readonly holdsFormat?: boolean | undefined;
}

const CALL = 'cluster/format';
const TIMEOUT_MS = 2000;

/** The newest data format that each other member supports. Every node asks, since heartbeats reach only the leader. */
export class PeerFormats {
  readonly #deps: PeerFormatsDeps;
  readonly #reports = new Map<string, FormatReport>();
  #refreshing: Promise<void> | undefined;

  constructor(deps: PeerFormatsDeps) {
    this.#deps = deps;
    const report: FormatReport = { format: DATA_FORMAT, holdsFormat: deps.holdsFormat };
    deps.forward?.serve(CALL, () => Promise.resolve(encodeJson(report)));
  }

  /** By node ID. It is undefined for a member that did not respond, which may return with another release. */
  members(): ReadonlyMap<string, number | undefined> {
    return new Map(this.#addresses().map(({ nodeId }) => [nodeId, this.#reports.get(nodeId)?.format]));
  }

  /** The IDs of the members that have `hold_data_format` set. */
  holders(): readonly string[] {
    return [...this.#reports].flatMap(([nodeId, { holdsFormat }]) => (holdsFormat ? nodeId : []));
  }

  /** Asks all members. Resolves within two seconds, also if some do not respond. */
  refresh(): Promise<void> {
    return (this.#refreshing ??= this.#askAll().finally(() => (this.#refreshing = undefined)));
  }

  /** With database storage, a standby knows only the leader. */
  #addresses(): readonly NodeAddress[] {
    const { cluster, ha } = this.#deps;
    const others = (cluster?.standbys() ?? []).map(addressOf);
    const state = ha.state();
    const leader = state.role === 'standby' ? state.leader : undefined;
    return leader && !others.some(({ nodeId }) => nodeId === leader.nodeId) ? [...others, leader] : others;
  }

  async #askAll(): Promise<void> {
    const members = this.members();
    for (const nodeId of this.#reports.keys()) if (!members.has(nodeId)) this.#reports.delete(nodeId);
    await Promise.all(this.#addresses().map((node) => this.#ask(node)));
  }

  async #ask(node: NodeAddress): Promise<void> {
    const { forward, clock, log } = this.#deps;
    if (!forward) return;
    try {
      const response = await within(clock, TIMEOUT_MS, new Error('timed out'), (signal) =>
        forward.call(node, CALL, new Uint8Array(0), signal),
      );
      this.#reports.set(node.nodeId, parseFrozen(response) as FormatReport);
    } catch (error) {
      if (error instanceof AssertionFailure) throw error;
      // A member that does not know the call runs, and is far below the minimum format.
      if (error instanceof ForwardError && error.code === 'unserved')
        this.#reports.set(node.nodeId, { format: FIRST_DATA_FORMAT });
      else this.#reports.delete(node.nodeId);
      log.debug('a member did not report its data format', { nodeId: node.nodeId, error });
    }
  }
}
