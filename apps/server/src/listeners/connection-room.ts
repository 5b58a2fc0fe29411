import { CONNECTIONS_MAX } from '@coffer/gateway';
import { descriptorsMax } from '@coffer/kernel';
import { outsideConnectionsWithin } from '@coffer/sdk';

/** LevelDB keeps up to a thousand tables open; the rest is for peers, logs, audit files and databases. */
const RESERVED_DESCRIPTORS = 1200;
/** Of a reader thread: its own, and connections that it has yet to close. */
const READER_DESCRIPTORS = 48;
/** One of so many descriptors is a client's, however many threads there are. */
const PARTS_MAX = 8;

/**
 * How many connections of clients a node takes, so that descriptors are left for its storage, its peers and what mounts
 * ask outside: also a small limit leaves them half.
 */
export function connectionsWithin(descriptors: number, readerThreads = 0): number {
  const others = RESERVED_DESCRIPTORS + outsideConnectionsWithin(descriptors);
  const reserved = Math.min(others, Math.ceil(descriptors / 2));
  const left = descriptors - reserved - readerThreads * READER_DESCRIPTORS;
  return Math.min(CONNECTIONS_MAX, Math.max(left, Math.ceil(descriptors / PARTS_MAX)));
}

/** The same for this process. */
export const connectionsMax = (readerThreads = 0): number => connectionsWithin(descriptorsMax(), readerThreads);
