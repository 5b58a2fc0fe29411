import { once } from 'node:events';
import { createServer } from 'node:net';
import type { AddressInfo, Server } from 'node:net';
import { createServer as createTlsServer } from 'node:tls';
import type { Server as TlsServer, TLSSocket } from 'node:tls';
import { CertificateGate, EvenTurns, Handshakes, ONE_PIECE } from '@coffer/handshakes';
import { LogGate, listenHost } from '@coffer/kernel';
import type { Log } from '@coffer/kernel';
import type { NodeAddress } from '@coffer/storage';
import type { SharedPortServer } from '../cluster.ts';
import { ConnectionLimits } from './connection-limits.ts';
import { Connection } from './connection.ts';
import { ownHello } from './dial.ts';
import type { DialMeans } from './dial.ts';
import { PendingConnections } from './pending-connections.ts';
import { listenEndpoint, parseEndpoint } from './endpoint.ts';
import type { Endpoint } from './endpoint.ts';
import { FrameType, PROTOCOLS } from './frame.ts';
import type { Protocol } from './frame.ts';
import { decodeHello, encodeHello, encodeRefusal, HELLO_BYTES_MAX, REFUSAL_TEXTS } from './hello.ts';
import type { Hello, Refusal } from './hello.ts';
import { nodeIdOf } from './node-name.ts';
import { ProtocolError } from './protocol-error.ts';

/** What says nothing of who is there: the network is cut, or one end is busy. */
const BROKEN_OFF: ReadonlySet<string> = new Set(['ECONNRESET', 'EPIPE', 'ETIMEDOUT', 'ERR_TLS_HANDSHAKE_TIMEOUT']);

/** An end that introduced itself and was let in. */
export interface Caller {
  readonly node: NodeAddress;
  readonly hello: Hello;
  readonly protocol: Protocol;
}

export interface ListenerPolicy {
  /** Whether a node of this cluster may use the protocol now. */
  refuses(hello: Hello, protocol: Protocol): Refusal | undefined;
  /** Whether a node is known to belong to the cluster; few others have connections at a time. */
  isMember(nodeId: string): boolean;
  /** The handler must be handed over before this returns. */
  onCaller(connection: Connection, caller: Caller): void;
  shared?(): SharedPortServer | undefined;
}

/** The cluster port: TLS 1.3 with certificates of the cluster's authority at both ends. */
export class ClusterListener {
  readonly #acceptor: Server;
  readonly #server: TlsServer;
  readonly #handshakes: Handshakes;
  readonly #means: DialMeans;
  readonly #policy: ListenerPolicy;
  readonly #log: Log;
  readonly #gate: LogGate;
  readonly #connections = new Set<Connection>();
  /** Before TLS is done there is no `Connection`; these must be closed, too. */
  readonly #raw = new Set<{ destroy(): void }>();
  readonly #pending: PendingConnections;
  readonly #limits = new ConnectionLimits();
  readonly #sharedServers = new WeakSet<TlsServer>();

  constructor(means: DialMeans, policy: ListenerPolicy, log: Log) {
    this.#means = means;
    this.#policy = policy;
    this.#log = log;
    this.#gate = new LogGate(means.clock);
    this.#pending = new PendingConnections(means.limits.unknownMax);
    const { connectTimeoutMs, connectionsMax } = means.limits;
    this.#server = createTlsServer({
      ...means.identity.secureOptions(),
      requestCert: true,
      rejectUnauthorized: true,
      ALPNProtocols: [...PROTOCOLS],
      handshakeTimeout: connectTimeoutMs,
    });
    const turns = new EvenTurns();
    // Peers are too few to gain from it, and their heartbeats must not wait.
    const certificates = new CertificateGate(turns, { batchesReads: false });
    certificates.open(this.#server, true);
    this.#handshakes = new Handshakes(
      (socket, name) => certificates.shakeHands(socket, this.#sharedServer(name, certificates) ?? this.#server),
      turns,
      connectTimeoutMs,
      (name, remote) => this.#admits(name, remote),
    );
    this.#acceptor = createServer({
      noDelay: true,
      keepAlive: true,
      keepAliveInitialDelay: 5000,
      highWaterMark: ONE_PIECE,
    });
    this.#acceptor.maxConnections = connectionsMax;
    this.#acceptor.on('connection', (socket) => {
      const { remoteAddress = '', remotePort = 0 } = socket;
      this.#raw.add(socket);
      socket.on('close', () => {
        this.#raw.delete(socket);
        this.#pending.leave(remoteAddress, remotePort);
      });
      this.#pending.arrive(socket);
      this.#handshakes.accept(socket);
    });
    this.#server.on('tlsClientError', (error, socket) => this.#onTlsError(error, socket));
    this.#server.on('secureConnection', (socket) => this.#onSecure(socket));
  }

  /** @throws the system's error (`EADDRINUSE`, …), or RangeError for a malformed address */
  async listen(listenAddress: string): Promise<void> {
    const { host, port } = listenEndpoint(listenAddress);
    const listening = once(this.#acceptor, 'listening');
    this.#acceptor.listen({ host: listenHost(host), port });
    await listening;
    this.#acceptor.on('error', (error) => this.#log.error('the cluster port failed', { error }));
  }

  endpoint(): Endpoint {
    const { address, port } = this.#acceptor.address() as AddressInfo;
    return { host: address, port };
  }

  renew(): void {
    this.#server.setSecureContext(this.#means.identity.secureOptions());
  }

  async close(): Promise<void> {
    const closed = this.#acceptor.listening ? once(this.#acceptor, 'close') : undefined;
    this.#acceptor.close();
    for (const connection of this.#connections) connection.destroy();
    for (const socket of this.#raw) socket.destroy();
    await closed;
  }

  /** Ends the connections from a node, which has lost its right to them. */
  drop(nodeId: string): void {
    for (const connection of this.#connections) {
      if (this.#nodes.get(connection) === nodeId) connection.destroy();
    }
  }

  readonly #nodes = new WeakMap<Connection, string>();

  /** Its handshakes have the same limits as those of members. */
  #sharedServer(name: string | undefined, certificates: CertificateGate): TlsServer | undefined {
    const shared = this.#policy.shared?.();
    if (!shared || shared.serverName !== name) return undefined;
    const { server } = shared;
    if (this.#sharedServers.has(server)) return server;
    this.#sharedServers.add(server);
    certificates.open(server, true);
    return server.on('secureConnection', (socket) => {
      this.#handshakes.finish(socket);
      this.#pending.leave(socket.remoteAddress ?? '', socket.remotePort ?? 0);
    });
  }

  /** Before anything is computed for a handshake. */
  #admits(name: string | undefined, remote: string): boolean {
    if (this.#means.identity.opensTo(name)) return true;
    if (name !== undefined && name === this.#policy.shared?.()?.serverName) return true;
    if (this.#gate.opens(remote)) {
      this.#log.warn('a peer on the cluster port does not trust this cluster’s CA: it may belong to another cluster', {
        remote,
      });
    }
    return false;
  }

  #onTlsError(error: Error, socket: TLSSocket): void {
    const remote = socket.remoteAddress ?? 'unknown';
    const code = 'code' in error ? String(error.code) : error.name;
    socket.destroy();
    if (!this.#gate.opens(remote)) return;
    if (BROKEN_OFF.has(code)) this.#log.info('a connection to the cluster port was reset', { remote, code });
    else this.#log.warn('rejected a certificate on the cluster port', { remote, code });
  }

  #onSecure(socket: TLSSocket): void {
    this.#handshakes.finish(socket);
    const protocol = PROTOCOLS.find((name) => name === socket.alpnProtocol);
    const certificate = socket.getPeerX509Certificate();
    const nodeId = certificate === undefined ? undefined : nodeIdOf(certificate);
    const remote = socket.remoteAddress ?? 'unknown';
    const { remotePort = 0 } = socket;
    const connection = new Connection(socket, this.#means.clock, this.#means.limits, {
      onFrame: (type, payload) => {
        cancelTimeout();
        if (type !== FrameType.hello || protocol === undefined)
          throw new ProtocolError('received a frame before the handshake');
        this.#pending.leave(remote, remotePort);
        this.#onHello(connection, protocol, nodeId, decodeHello(payload));
      },
      onClose: (reason) => {
        cancelTimeout();
        if (reason !== undefined && this.#gate.opens(remote)) {
          this.#log.warn('a connection to the cluster port closed before the handshake', {
            remote,
            reason: reason.message,
          });
        }
      },
    });
    const cancelTimeout = this.#means.clock.after(this.#means.limits.connectTimeoutMs, () => {
      connection.destroy(new ProtocolError('the handshake timed out'));
    });
    this.#connections.add(connection);
    socket.on('close', () => {
      this.#connections.delete(connection);
      this.#limits.leave(connection);
    });
    if (socket.authorized && protocol !== undefined && nodeId !== undefined) return;
    connection.destroy(new ProtocolError('the certificate has no node ID, or no protocol was negotiated'));
  }

  #onHello(connection: Connection, protocol: Protocol, nodeId: string | undefined, hello: Hello | undefined): void {
    const refusal = this.#judge(protocol, nodeId, hello);
    if (refusal === undefined && hello !== undefined) {
      const { clusterAddress, apiAddress } = hello;
      this.#nodes.set(connection, hello.nodeId);
      this.#limits.enter(connection, {
        nodeId: hello.nodeId,
        protocol,
        member: this.#policy.isMember(hello.nodeId),
      });
      const advertised = parseEndpoint(clusterAddress);
      if (advertised !== undefined) this.#means.sources.accepted(hello.nodeId, advertised, connection);
      const sources = this.#means.sources.connected().filter((peer) => peer.nodeId !== hello.nodeId);
      connection.send(FrameType.hello, encodeHello({ ...ownHello(this.#means), sources }));
      this.#policy.onCaller(connection, {
        node: { nodeId: hello.nodeId, clusterAddress, apiAddress },
        hello,
        protocol,
      });
      return;
    }
    const remote = connection.remoteAddress;
    if (this.#gate.opens(`${remote} ${nodeId ?? ''}`)) {
      const text = REFUSAL_TEXTS[refusal ?? 'version'];
      this.#log.warn(`rejected a node on the cluster port: ${text}`, { remote, nodeId, clusterId: hello?.clusterId });
    }
    connection.send(FrameType.refusal, encodeRefusal(refusal ?? 'version'));
    connection.handOver({ onFrame: () => undefined, onClose: () => undefined }, HELLO_BYTES_MAX);
    connection.end();
  }

  #judge(protocol: Protocol, nodeId: string | undefined, hello: Hello | undefined): Refusal | undefined {
    if (hello === undefined) return 'version';
    if (hello.clusterId !== this.#means.identity.clusterId) return 'cluster';
    if (hello.nodeId !== nodeId) return 'node';
    return this.#policy.refuses(hello, protocol);
  }
}
