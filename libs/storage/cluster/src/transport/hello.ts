import { isIP } from 'node:net';
import type { Endpoint } from './endpoint.ts';
import { isNodeId } from './node-name.ts';
import { ProtocolError } from './protocol-error.ts';

/** The longest hello or refusal, in bytes: all that an end may send before it is known. */
export const HELLO_BYTES_MAX = 4096;
const VERSION = 1;
const TEXT_LENGTH_MAX = 512;
/** The number of sources that fit `HELLO_BYTES_MAX` with the longest node IDs. */
const SOURCES_MAX = 12;

/** The IP address from which a node has connected, with the port that it advertises. */
export interface PeerSource extends Endpoint {
  readonly nodeId: string;
}

/**
 * How both ends of a connection begin, as JSON
 * `{v, cluster, node, peer, lineage, address, api, window, bytes, messages, sources}`.
 */
export interface Hello {
  readonly clusterId: string;
  readonly nodeId: string;
  /** The sender's raft number, if it has one. */
  readonly peer?: number;
  /** Of the sender's list of members (`Members.lineage`), '' for the first; undefined while it has no list. */
  readonly lineage?: string;
  /** Where the sender's own cluster port is, e.g. `https://10.0.0.1:8201`. */
  readonly clusterAddress: string;
  readonly apiAddress: string;
  /** The most forwarded requests that the sender serves at a time on this connection. */
  readonly requestsMax: number;
  /** The longest payload of a frame that the sender accepts, in bytes. */
  readonly payloadBytesMax: number;
  /** The newest form of raft messages that the sender reads (`MESSAGE_FORM`); where it does not say, the first. */
  readonly messageForm?: number;
  /** In a listener's hello: its other connected peers. */
  readonly sources?: readonly PeerSource[];
}

/** Why a connection is refused; sent instead of a hello. */
export const REFUSALS = ['version', 'cluster', 'node', 'removed', 'closing', 'lineage'] as const;
export type Refusal = (typeof REFUSALS)[number];

/** What an operator reads about a refusal. */
export const REFUSAL_TEXTS: Readonly<Record<Refusal, string>> = {
  version: 'it uses an incompatible version of the cluster protocol',
  cluster: 'it belongs to another cluster',
  node: 'its certificate does not match its node ID',
  removed: 'it is not a member of the cluster',
  closing: 'the node is shutting down',
  lineage: 'it is on the other side of a raft/peers.json recovery, which split the cluster',
};

export function encodeHello(hello: Hello): Uint8Array {
  return Buffer.from(
    JSON.stringify({
      v: VERSION,
      cluster: hello.clusterId,
      node: hello.nodeId,
      ...(hello.peer === undefined ? {} : { peer: hello.peer }),
      ...(hello.lineage === undefined ? {} : { lineage: hello.lineage }),
      address: hello.clusterAddress,
      api: hello.apiAddress,
      window: hello.requestsMax,
      bytes: hello.payloadBytesMax,
      ...(hello.messageForm === undefined ? {} : { messages: hello.messageForm }),
      sources: hello.sources?.slice(0, SOURCES_MAX).map(({ nodeId, host, port }) => [nodeId, host, port]),
    }),
  );
}

/** @returns undefined if the sender speaks another version. @throws ProtocolError if it is no hello */
export function decodeHello(payload: Uint8Array): Hello | undefined {
  const fields = parseObject(payload);
  if (fields.get('v') !== VERSION) return undefined;
  return {
    clusterId: text(fields, 'cluster'),
    nodeId: text(fields, 'node'),
    ...(fields.has('peer') ? { peer: count(fields, 'peer') } : {}),
    ...(fields.has('lineage') ? { lineage: text(fields, 'lineage') } : {}),
    clusterAddress: text(fields, 'address'),
    apiAddress: text(fields, 'api'),
    requestsMax: count(fields, 'window'),
    payloadBytesMax: count(fields, 'bytes'),
    ...(fields.has('messages') ? { messageForm: count(fields, 'messages') } : {}),
    ...(fields.has('sources') ? { sources: sourcesOf(fields.get('sources')) } : {}),
  };
}

export function encodeRefusal(refusal: Refusal): Uint8Array {
  return Uint8Array.of(REFUSALS.indexOf(refusal));
}

/** @throws ProtocolError if it is no refusal */
export function decodeRefusal(payload: Uint8Array): Refusal {
  const refusal = payload.length === 1 ? REFUSALS[payload[0] as number] : undefined;
  if (refusal === undefined) throw new ProtocolError('malformed handshake rejection');
  return refusal;
}

/** Whether two nodes can belong together; one that is new does not say. */
export function sameLineage(left: string | undefined, right: string | undefined): boolean {
  return left === undefined || right === undefined || left === right;
}

function parseObject(payload: Uint8Array): ReadonlyMap<string, unknown> {
  let value: unknown;
  try {
    value = JSON.parse(Buffer.from(payload.buffer, payload.byteOffset, payload.byteLength).toString('utf8'));
  } catch (cause) {
    throw new ProtocolError('malformed handshake', { cause });
  }
  if (typeof value !== 'object' || value === null || Array.isArray(value))
    throw new ProtocolError('malformed handshake');
  return new Map(Object.entries(value));
}

function sourcesOf(value: unknown): readonly PeerSource[] {
  if (!Array.isArray(value)) throw new ProtocolError('malformed handshake');
  return value.slice(0, SOURCES_MAX).map((entry: unknown) => {
    const [nodeId, host, port] = Array.isArray(entry) ? (entry as unknown[]) : [];
    const isHost = typeof host === 'string' && isIP(host) !== 0;
    const isPort = typeof port === 'number' && Number.isInteger(port) && port >= 0 && port <= 65_535;
    if (typeof nodeId !== 'string' || !isNodeId(nodeId) || !isHost || !isPort)
      throw new ProtocolError('malformed handshake');
    return { nodeId, host, port };
  });
}

function text(fields: ReadonlyMap<string, unknown>, name: string): string {
  const value = fields.get(name);
  if (typeof value !== 'string' || value.length > TEXT_LENGTH_MAX) throw new ProtocolError('malformed handshake');
  return value;
}

function count(fields: ReadonlyMap<string, unknown>, name: string): number {
  const value = fields.get(name);
  if (!Number.isSafeInteger(value) || (value as number) < 1) throw new ProtocolError('malformed handshake');
  return value as number;
}
