import { CONNECTIONS_MAX } from '@coffer/gateway';
import { descriptorsMax } from '@coffer/kernel';
import { outsideConnectionsWithin } from '@coffer/sdk';

/** LevelDB keeps up to a thousand tables open; the rest is for peers, logs, audit files and databases. */
const RESERVED_DESCRIPTORS = 1200;

/**
 * How many connections of clients a node takes, so that descriptors are left for its storage, its peers and what mounts
 * ask outside: also a small limit leaves them half.
 */
export function connectionsWithin(descriptors: number): number {
  const others = RESERVED_DESCRIPTORS + outsideConnectionsWithin(descriptors);
  const reserved = Math.min(others, Math.ceil(descriptors / 2));
  return Math.min(CONNECTIONS_MAX, descriptors - reserved);
}

/** The same for this process. */
export const connectionsMax = (): number => connectionsWithin(descriptorsMax());
