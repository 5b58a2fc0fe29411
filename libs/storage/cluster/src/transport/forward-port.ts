import { LogGate, assert } from '@coffer/kernel';
import type { Log } from '@coffer/kernel';
import { hostAndPort } from '@coffer/outbound';
import type { NodeAddress } from '@coffer/storage';
import { ForwardError } from '../cluster.ts';
import type { ClusterTls, ForwardChannel } from '../cluster.ts';
import { dial } from './dial.ts';
import type { DialMeans } from './dial.ts';
import { ForwardLink } from './forward-link.ts';
import { serveForward } from './forward-server.ts';
import type { ForwardHandler } from './forward-server.ts';
import type { PeerSource } from './hello.ts';
import { ClusterListener } from './listener.ts';
import { NodeNames } from './node-names.ts';
import { SourceAddresses } from './source-addresses.ts';
import { TlsIdentity } from './tls-identity.ts';
import { DEFAULT_LIMITS } from './transport-options.ts';
import type { TransportOptions } from './transport-options.ts';

interface Open {
  readonly identity: TlsIdentity;
  readonly means: DialMeans;
  readonly listener: ClusterListener;
  /** By node id, the latest last. */
  readonly links: Map<string, ForwardLink>;
  /** See `ForwardChannel.probe`. */
  readonly probes: Map<string, ForwardLink>;
}

/** Former active nodes that calls may still be on the way to. */
const LINKS_MAX = 4;

/**
 * The cluster port of nodes that share a database instead of a log: forwarded requests and nothing else. There is no
 * list of members: who has a certificate of the cluster's authority has read its key behind the barrier.
 */
export class ForwardPort {
  readonly forward: ForwardChannel;
  readonly #options: Omit<TransportOptions, 'codec' | 'limits'>;
  readonly #log: Log;
  readonly #names: NodeNames;
  readonly #handlers = new Map<string, ForwardHandler>();
  #open: Open | undefined;

  constructor(options: Omit<TransportOptions, 'codec' | 'limits'>) {
    this.#options = options;
    this.#log = options.log;
    this.#names = new NodeNames(options.clock, options.log, options.resolveHost);
    this.forward = {
      serve: (kind, handler) => {
        assert(!this.#handlers.has(kind), 'a kind of forwarded request is served once');
        this.#handlers.set(kind, handler);
      },
      call: async (to, kind, payload, signal, deadlineMs) => this.#link(to).call(kind, payload, signal, deadlineMs),
      probe: async (to, kind, payload) => this.#link(to, 'probes').call(kind, payload, new AbortController().signal),
      turnTo: (nodeId, kind) => {
        for (const [id, link] of this.#open?.links ?? []) if (id !== nodeId) link.giveUp(kind);
      },
      meet: async (node, signal) => this.#link(node).meet(signal),
    };
  }

  /** @throws RangeError for a node id or address that cannot be, or the system's error (`EADDRINUSE`, …) */
  async open(clusterId: string, tls: ClusterTls): Promise<void> {
    assert(this.#open === undefined, 'a port is opened once at a time');
    const { clock, self, listenAddress } = this.#options;
    const identity = await TlsIdentity.create({ nodeId: self.nodeId, clusterId, tls }, this.#options);
    const nothing = (): undefined => undefined;
    const means: DialMeans = {
      identity,
      self,
      peer: nothing,
      lineage: nothing,
      clock,
      names: this.#names,
      sources: new SourceAddresses((peer) => this.#announceTo(peer)),
      limits: DEFAULT_LIMITS,
    };
    const gate = new LogGate(clock);
    const listener = new ClusterListener(
      means,
      {
        refuses: (_node, protocol) => {
          if (this.#open === undefined) return 'closing';
          return protocol === 'coffer-forward/1' ? undefined : 'removed';
        },
        // A node with a certificate of the cluster has read the key behind the barrier.
        isMember: () => true,
        onCaller: (connection, { node, hello }) =>
          serveForward(
            connection,
            { nodeId: node.nodeId, payloadBytesMax: hello.payloadBytesMax },
            { handlers: this.#handlers, ...DEFAULT_LIMITS, log: this.#log, gate },
            DEFAULT_LIMITS.requestBytesMax,
          ),
      },
      this.#log,
    );
    await listener.listen(listenAddress);
    identity.start(() => listener.renew());
    this.#open = { identity, means, listener, links: new Map(), probes: new Map() };
  }

  /** Other authorities, and a new certificate of the first, while open; connections go on. */
  async renew(tls: ClusterTls): Promise<void> {
    await this.#open?.identity.renew(tls);
  }

  async close(): Promise<void> {
    const open = this.#open;
    if (open === undefined) return;
    this.#open = undefined;
    open.identity.stop();
    for (const link of [...open.links.values(), ...open.probes.values()]) link.close();
    await open.listener.close();
  }

  /** Standbys have no connections to each other. One handshake gives the peer this node's address for a failover. */
  #announceTo({ nodeId, host, port }: PeerSource): void {
    if (this.#open === undefined) return;
    dial({ nodeId, apiAddress: '', clusterAddress: hostAndPort(host, port) }, 'coffer-forward/1', this.#open.means, {
      onReady: (connection) => connection.destroy(),
      onFailed: ({ message }) => this.#log.debug('cannot reach another standby', { nodeId, reason: message }),
    });
  }

  /** @throws ForwardError while it is closed */
  #link(to: NodeAddress, use: 'links' | 'probes' = 'links'): ForwardLink {
    const open = this.#open;
    if (open === undefined) throw new ForwardError('unreachable', 'the cluster port is closed');
    const links = open[use];
    const known = links.get(to.nodeId);
    if (known?.target.clusterAddress === to.clusterAddress) return known;
    known?.close();
    const link = new ForwardLink(to, open.means);
    links.set(to.nodeId, link);
    const [oldest] = links.keys();
    if (links.size > LINKS_MAX && oldest !== undefined) {
      links.get(oldest)?.close();
      links.delete(oldest);
    }
    return link;
  }
}
