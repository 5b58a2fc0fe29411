import type { Log } from '@coffer/kernel';
import type { NodeAddress } from '@coffer/storage';
import type { ForwardChannel } from '../../cluster.ts';

const PROBE = 'cluster/probe';
/** Bits of the one byte that a probe and its response consist of. */
const CONNECTED = 1;
const FIRST = 2;

/** What `Probes` asks of its node, and reports to it. */
export interface ProbeHost {
  /** Whether this node is in contact with what it depends on: the leader, or the database. */
  isConnected(): boolean;
  /** A round trip to a node has succeeded. */
  responded(nodeId: string, isConnected: boolean): void;
  /** @param isFirst the other node has just started, or could not reach this one before */
  probedBy(nodeId: string, isConnected: boolean, isFirst: boolean): void;
}

/** Round trips between nodes, in which each says whether it is connected. One at a time is under way to each node. */
export class Probes {
  readonly #channel: Pick<ForwardChannel, 'serve' | 'probe'>;
  readonly #host: ProbeHost;
  readonly #log: Log;
  readonly #underWay = new Set<string>();
  /** Nodes that responded to the last probe. */
  readonly #reached = new Set<string>();

  constructor(channel: Pick<ForwardChannel, 'serve' | 'probe'>, host: ProbeHost, log: Log) {
    this.#channel = channel;
    this.#host = host;
    this.#log = log;
    channel.serve(PROBE, ([flags = 0], from) => {
      host.probedBy(from, (flags & CONNECTED) !== 0, (flags & FIRST) !== 0);
      return Promise.resolve(Uint8Array.of(host.isConnected() ? CONNECTED : 0));
    });
  }

  /** It has no timeout: the transport ends a connection that has fallen silent. */
  send(to: NodeAddress): void {
    const { nodeId } = to;
    if (this.#underWay.has(nodeId)) return;
    this.#underWay.add(nodeId);
    const flags = (this.#host.isConnected() ? CONNECTED : 0) | (this.#reached.has(nodeId) ? 0 : FIRST);
    this.#channel.probe(to, PROBE, Uint8Array.of(flags)).then(
      ([response = 0]) => this.#responded(nodeId, (response & CONNECTED) !== 0),
      (error: unknown) => {
        this.#underWay.delete(nodeId);
        if (this.#reached.delete(nodeId)) this.#log.debug('a node no longer responds to probes', { nodeId, error });
      },
    );
  }

  /** The next probe to each node counts as the first. */
  reset(): void {
    this.#reached.clear();
  }

  #responded(nodeId: string, isConnected: boolean): void {
    this.#underWay.delete(nodeId);
    this.#reached.add(nodeId);
    this.#host.responded(nodeId, isConnected);
  }
}

interface Report {
  readonly heardAt: number;
  /** Since when the node has reported only that it is connected. */
  readonly connectedSince: number | undefined;
}

/** What other nodes reported last. Times are ticks of the caller. */
export class PeerReports {
  readonly #reports = new Map<string, Report>();
  readonly #freshTicks: number;
  readonly #noticeTicks: number;

  /**
   * @param freshTicks for how long a report counts
   * @param noticeTicks how much later than this node another one may notice an outage that hits both
   */
  constructor(freshTicks: number, noticeTicks: number) {
    this.#freshTicks = freshTicks;
    this.#noticeTicks = noticeTicks;
  }

  note(nodeId: string, isConnected: boolean, now: number): void {
    const connectedSince = isConnected ? (this.#reports.get(nodeId)?.connectedSince ?? now) : undefined;
    this.#reports.set(nodeId, { heardAt: now, connectedSince });
  }

  /** Whether a node is within reach, and has not shown that it is spared by the outage that began here at `since`. */
  sharesOutage(nodeId: string, since: number, now: number): boolean {
    const report = this.#reports.get(nodeId);
    if (report === undefined || now - report.heardAt >= this.#freshTicks) return false;
    const { heardAt, connectedSince } = report;
    return connectedSince === undefined || heardAt - Math.max(connectedSince, since) < this.#noticeTicks;
  }

  /** The nodes that were heard at `from` or later; the others are forgotten. */
  keepSince(from: number): readonly string[] {
    for (const [nodeId, { heardAt }] of this.#reports) if (heardAt < from) this.#reports.delete(nodeId);
    return [...this.#reports.keys()];
  }
}
