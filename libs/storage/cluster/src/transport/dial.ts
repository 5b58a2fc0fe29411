import { isIP } from 'node:net';
import { connect } from 'node:tls';
import type { TLSSocket } from 'node:tls';
import type { NodeAddress } from '@coffer/storage';
import type { Clock } from '@coffer/kernel';
import { hostAndPort } from '@coffer/outbound';
import type { PeerId } from 'raft-ts';
import { Connection } from './connection.ts';
import { endpointOf, parseEndpoint } from './endpoint.ts';
import { FrameType } from './frame.ts';
import type { Protocol } from './frame.ts';
import { decodeHello, decodeRefusal, encodeHello, REFUSAL_TEXTS, sameLineage } from './hello.ts';
import type { Hello, Refusal } from './hello.ts';
import { nodeIdOf } from './node-name.ts';
import type { NodeNames } from './node-names.ts';
import { ProtocolError } from './protocol-error.ts';
import type { SourceAddresses } from './source-addresses.ts';
import type { TlsIdentity } from './tls-identity.ts';
import type { TransportLimits } from './transport-options.ts';

/** The head start of a node's DNS name over its source address, and how often a newer source is looked for. */
const FALLBACK_MS = 100;

/**
 * Why a peer could not be reached: `refused` (nobody listens there), `reset` (it broke off before it was known),
 * `timeout`, `clock` (by our clock its certificate is not good now: nodes renew theirs long before they end),
 * `identity` (it is not who it should be, or refuses us), `network` (anything else).
 */
export type DialFailure = 'refused' | 'reset' | 'timeout' | 'clock' | 'identity' | 'network';

export class DialError extends Error {
  override readonly name = 'DialError';
  readonly failure: DialFailure;
  /** What the other end said, where it refused. */
  readonly refusal: Refusal | undefined;

  constructor(failure: DialFailure, message: string, options?: ErrorOptions & { readonly refusal?: Refusal }) {
    super(message, options);
    this.failure = failure;
    this.refusal = options?.refusal;
  }
}

export interface DialMeans {
  readonly identity: TlsIdentity;
  readonly self: NodeAddress;
  /** This node's raft number, where it has one. */
  readonly peer: () => PeerId | undefined;
  /** See `Hello.lineage`. */
  readonly lineage: () => string | undefined;
  /** See `Hello.messageForm`; of no matter where no raft messages are taken. */
  readonly messageForm?: number;
  readonly clock: Clock;
  readonly names: NodeNames;
  readonly sources: SourceAddresses;
  readonly limits: TransportLimits;
}

export interface DialOutcome {
  /** Both ends know each other; the handler must be handed over before this returns. */
  onReady(connection: Connection, hello: Hello): void;
  onFailed(error: DialError): void;
}

/**
 * Connects to a node and verifies its identity. If its DNS name fails or is slow to connect, its source address is
 * tried too, and the first verified connection wins.
 *
 * @returns a function that cancels; then neither callback is called
 */
export function dial(target: NodeAddress, protocol: Protocol, means: DialMeans, outcome: DialOutcome): () => void {
  const endpoint = parseEndpoint(target.clusterAddress);
  if (endpoint === undefined || isIP(endpoint.host) !== 0) return attempt(target, protocol, means, outcome).cancel;
  const tried = new Set<string>();
  let fallback: Attempt | undefined;
  let nameError: DialError | undefined;
  const cancel = (): void => {
    stopTimer();
    byName.cancel();
    fallback?.cancel();
  };
  const onReady = (connection: Connection, hello: Hello): void => {
    cancel();
    outcome.onReady(connection, hello);
  };
  const onFailed = (error: DialError): void => {
    // A rejection comes from the node itself. Other errors of a source address may be those of a proxy.
    if (error.refusal === undefined) {
      tryFallback();
      if (nameError === undefined || fallback !== undefined) return;
    }
    cancel();
    outcome.onFailed(error.refusal === undefined ? (nameError ?? error) : error);
  };
  const tryFallback = (): void => {
    const source = means.sources.fallbackFor(target.nodeId);
    if (source === undefined || tried.has(source.host)) return;
    if (nameError === undefined && byName.socket?.connecting !== true) return;
    tried.add(source.host);
    fallback?.cancel();
    fallback = attempt({ ...target, clusterAddress: hostAndPort(source.host, source.port) }, protocol, means, {
      onReady,
      onFailed: (error) => {
        fallback = undefined;
        onFailed(error);
      },
    });
  };
  const stopTimer = means.clock.every(FALLBACK_MS, tryFallback);
  const byName = attempt(target, protocol, means, {
    onReady: (connection, hello) => {
      means.sources.reachedByName(target.nodeId, connection.remoteAddress);
      onReady(connection, hello);
    },
    onFailed: (error) => {
      nameError = error;
      onFailed(error);
    },
  });
  byName.socket?.on('connectionAttempt', (address: string) => tried.add(address));
  return cancel;
}

/** One connection attempt. */
interface Attempt {
  /** Undefined for a malformed address. */
  readonly socket: TLSSocket | undefined;
  /** Does nothing once it has succeeded or failed. */
  readonly cancel: () => void;
}

function attempt(target: NodeAddress, protocol: Protocol, means: DialMeans, outcome: DialOutcome): Attempt {
  let settled = false;
  const settle = (): boolean => {
    if (settled) return false;
    settled = true;
    cancelTimeout();
    return true;
  };
  const fail = (error: DialError): void => {
    if (!settle()) return;
    connection?.destroy();
    outcome.onFailed(error);
  };
  let connection: Connection | undefined;
  let socket: TLSSocket | undefined;
  const cancelTimeout = means.clock.after(means.limits.connectTimeoutMs, () => {
    const isNameAsked = means.names.isAsked(endpointOf(target.clusterAddress).host);
    fail(new DialError('timeout', isNameAsked ? 'timed out resolving the host name' : 'timed out'));
  });
  try {
    [connection, socket] = open(target, protocol, means, {
      onHello: (opened, hello) => {
        if (settle()) outcome.onReady(opened, hello);
      },
      onFailed: fail,
    });
  } catch (error) {
    if (!(error instanceof RangeError)) throw error;
    // Never from within the call: the caller has not got what cancels it yet.
    queueMicrotask(() => fail(new DialError('network', error.message, { cause: error })));
  }
  const cancel = (): void => {
    if (settle()) connection?.destroy();
  };
  return { socket, cancel };
}

interface OpenOutcome {
  onHello(connection: Connection, hello: Hello): void;
  onFailed(error: DialError): void;
}

function open(
  target: NodeAddress,
  protocol: Protocol,
  means: DialMeans,
  outcome: OpenOutcome,
): [Connection, TLSSocket] {
  const endpoint = endpointOf(target.clusterAddress);
  const socket = connect({
    ...endpoint,
    lookup: means.names.lookup,
    ...means.identity.secureOptions(),
    servername: means.identity.doorName,
    ALPNProtocols: [protocol],
    rejectUnauthorized: true,
    checkServerIdentity: (_host, certificate) => {
      const nodeId = nodeIdOf({ subjectAltName: certificate.subjectaltname });
      return nodeId === target.nodeId
        ? undefined
        : new DialError('identity', 'its certificate belongs to another node');
    },
  });
  const connection = new Connection(socket, means.clock, means.limits, {
    onFrame(type, payload) {
      if (type === FrameType.refusal) {
        const refusal = decodeRefusal(payload);
        outcome.onFailed(new DialError('identity', `it rejected this node: ${REFUSAL_TEXTS[refusal]}`, { refusal }));
        return;
      }
      if (type !== FrameType.hello) throw new ProtocolError('received a frame before the handshake');
      const hello = decodeHello(payload);
      if (hello === undefined) {
        outcome.onFailed(new DialError('identity', REFUSAL_TEXTS.version));
      } else if (hello.clusterId !== means.identity.clusterId) {
        outcome.onFailed(new DialError('identity', REFUSAL_TEXTS.cluster));
      } else if (hello.nodeId !== target.nodeId) {
        outcome.onFailed(new DialError('identity', REFUSAL_TEXTS.node));
      } else if (!sameLineage(hello.lineage, means.lineage())) {
        outcome.onFailed(new DialError('identity', REFUSAL_TEXTS.lineage, { refusal: 'lineage' }));
      } else {
        means.names.prove(endpoint.host, socket.remoteAddress ?? '');
        means.sources.reported(hello.sources ?? []);
        outcome.onHello(connection, hello);
      }
    },
    onClose(reason) {
      outcome.onFailed(dialError(reason));
    },
  });
  socket.once('secureConnect', () => {
    if (socket.alpnProtocol !== protocol) {
      connection.destroy(new ProtocolError('no common protocol'));
      return;
    }
    connection.send(FrameType.hello, encodeHello(ownHello(means)));
  });
  return [connection, socket];
}

/** How this node introduces itself. */
export function ownHello({
  identity,
  self,
  limits,
  peer,
  lineage,
  messageForm,
}: Omit<DialMeans, 'clock' | 'names'>): Hello {
  const number = peer();
  const ownLineage = lineage();
  return {
    ...(ownLineage === undefined ? {} : { lineage: ownLineage }),
    ...(number === undefined ? {} : { peer: number }),
    clusterId: identity.clusterId,
    nodeId: identity.nodeId,
    clusterAddress: self.clusterAddress,
    apiAddress: self.apiAddress,
    requestsMax: limits.requestsMax,
    payloadBytesMax: limits.requestBytesMax,
    ...(messageForm === undefined ? {} : { messageForm }),
  };
}

function dialError(reason: Error | undefined): DialError {
  if (reason instanceof DialError) return reason;
  if (reason === undefined) return new DialError('reset', 'the connection was reset');
  const code = 'code' in reason && typeof reason.code === 'string' ? reason.code : '';
  const options = { cause: reason };
  if (code === 'ECONNREFUSED') return new DialError('refused', 'connection refused', options);
  if (code === 'ECONNRESET' || code === 'EPIPE') return new DialError('reset', 'the connection was reset', options);
  if (code === 'CERT_HAS_EXPIRED' || code === 'CERT_NOT_YET_VALID')
    return new DialError(
      'clock',
      `its certificate ${code === 'CERT_HAS_EXPIRED' ? 'has expired' : 'is not valid yet'}`,
      options,
    );
  if (reason instanceof ProtocolError) return new DialError('identity', reason.message, options);
  if (code === 'ERR_SSL_TLSV1_ALERT_NO_APPLICATION_PROTOCOL' || code === 'ERR_SSL_WRONG_VERSION_NUMBER')
    return new DialError('identity', `TLS: ${code}: its cluster address may name the API port, not the cluster port`);
  if (/^(?:ERR_TLS|ERR_SSL|CERT_|UNABLE_TO|SELF_SIGNED|DEPTH_ZERO|INVALID_)/.test(code)) {
    return new DialError('identity', `TLS: ${code}`, options);
  }
  return new DialError('network', code === '' ? 'cannot connect' : code, options);
}
