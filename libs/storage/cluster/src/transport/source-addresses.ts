import { isIP } from 'node:net';
import type { Connection } from './connection.ts';
import type { Endpoint } from './endpoint.ts';
import type { PeerSource } from './hello.ts';

/** More nodes than a cluster has; beyond it the oldest entry is dropped. */
const NODES_MAX = 256;

interface Source extends Endpoint {
  /** Absent if another member reported the address. */
  readonly connection?: Pick<Connection, 'closed'>;
  /** The node's DNS name works and resolves to another address, as behind a proxy or NAT. */
  isIndirect: boolean;
}

/**
 * The IP addresses from which nodes with a DNS name have connected. After a node moves, DNS caches keep its old
 * address, so `dial` falls back to these. They are not trusted: each connection verifies the node's certificate.
 */
export class SourceAddresses {
  readonly #sources = new Map<string, Source>();
  readonly #onReported: ((peer: PeerSource) => void) | undefined;

  /** @param onReported called for each new address that another member reports */
  constructor(onReported?: (peer: PeerSource) => void) {
    this.#onReported = onReported;
  }

  /** Records an authenticated incoming connection from a node that advertises this endpoint. */
  accepted(nodeId: string, advertised: Endpoint, connection: Pick<Connection, 'closed' | 'remoteAddress'>): void {
    // A dual-stack listener shows IPv4 peers as mapped addresses.
    const host = connection.remoteAddress.replace(/^::ffff:(?=.*\.)/, '');
    if (isIP(advertised.host) !== 0 || isIP(host) === 0) return;
    const known = this.#sources.get(nodeId);
    const isSame = known?.host === host && known.port === advertised.port;
    if (isSame && known.connection?.closed === false) return;
    this.#set(nodeId, { host, port: advertised.port, connection, isIndirect: isSame && known.isIndirect });
  }

  /** Records the connected peers of another member. Two nodes that have both moved find each other this way. */
  reported(peers: readonly PeerSource[]): void {
    for (const peer of peers) {
      const known = this.#sources.get(peer.nodeId);
      if (known?.connection?.closed === false || known?.host === peer.host) continue;
      this.#set(peer.nodeId, { host: peer.host, port: peer.port, isIndirect: false });
      this.#onReported?.(peer);
    }
  }

  /** Records that a node was reached by its DNS name, at this address. */
  reachedByName(nodeId: string, address: string): void {
    const known = this.#sources.get(nodeId);
    if (known !== undefined) known.isIndirect = known.host !== address;
  }

  /** Where to try a node whose DNS name fails. */
  fallbackFor(nodeId: string): Endpoint | undefined {
    const known = this.#sources.get(nodeId);
    return known === undefined || known.isIndirect ? undefined : { host: known.host, port: known.port };
  }

  /** The nodes that are connected to this one, the most recent first. */
  connected(): readonly PeerSource[] {
    return [...this.#sources]
      .filter(([, { connection, isIndirect }]) => connection?.closed === false && !isIndirect)
      .map(([nodeId, { host, port }]) => ({ nodeId, host, port }))
      .reverse();
  }

  #set(nodeId: string, source: Source): void {
    this.#sources.delete(nodeId);
    this.#sources.set(nodeId, source);
    const [oldest] = this.#sources.keys();
    if (this.#sources.size > NODES_MAX && oldest !== undefined) this.#sources.delete(oldest);
  }
}
