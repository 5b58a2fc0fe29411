import { StorageError } from '@coffer/storage';
import type { LogIndex, PeerId, Term } from 'raft-ts';
import { readMembers, type Members } from './members.ts';

/** The last `raft/peers.json` that this disk followed: see `host/lineage.ts`. */
export interface Recovery {
  /** The members before it. */
  readonly former: Members;
  /** Where the log ended then. */
  readonly lastIndex: LogIndex;
  readonly lastTerm: Term;
}

/** The node and the cluster that a disk belongs to. Written once, when the node joins or begins a cluster. */
export interface DiskIdentity {
  readonly nodeId: string;
  readonly clusterId: string;
  readonly peer: PeerId;
  /** The cluster has removed this node: nothing on the disk counts any more, and it must not vote again. */
  readonly removed?: boolean;
  /**
   * The disk went back (see `Ready.outdated`): this number promised what is forgotten, so the node needs another one.
   */
  readonly outdated?: boolean;
  /** The others went back and went on without what is here (see `Ready.diverged`). */
  readonly diverged?: boolean;
  readonly recovery?: Recovery;
}

/** The form of the whole database; a later one is refused. */
const FORMAT = 1;

export function encodeIdentity(identity: DiskIdentity): Uint8Array {
  return Buffer.from(JSON.stringify({ format: FORMAT, ...identity }));
}

/** @throws StorageError `corrupt` where it cannot be read, `disk` where a newer version wrote it */
export function decodeIdentity(bytes: Uint8Array): DiskIdentity {
  let raw: Partial<DiskIdentity & { format: number }>;
  try {
    raw = JSON.parse(Buffer.from(bytes).toString('utf8')) as typeof raw;
  } catch (cause) {
    throw new StorageError('corrupt', 'the node identity on disk is corrupt', { cause });
  }
  const { format, nodeId, clusterId, peer, removed, outdated, diverged, recovery } = raw;
  if (format !== FORMAT) throw new StorageError('disk', 'the storage directory was written by an incompatible version');
  if (typeof nodeId !== 'string' || typeof clusterId !== 'string' || !Number.isSafeInteger(peer)) {
    throw new StorageError('corrupt', 'the node identity on disk is corrupt');
  }
  return {
    nodeId,
    clusterId,
    peer: peer as PeerId,
    ...(removed === true ? { removed } : {}),
    ...(outdated === true ? { outdated } : {}),
    ...(diverged === true ? { diverged } : {}),
    ...(recovery === undefined ? {} : { recovery: { ...recovery, former: readMembers(recovery.former) } }),
  };
}
