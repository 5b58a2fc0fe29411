import type { NodeAddress } from '@coffer/storage';

/** The way of a part of the core to itself on the other nodes. */
export interface OtherNodes {
  /** Of this node. */
  readonly nodeId: string;
  /** All that are known, in reach or not. The active node alone knows them on every storage. */
  list(): readonly NodeAddress[];
  /** Cluster addresses of the nodes that have gone silent, where the storage has no list of members. */
  missing?(): readonly string[];
  /**
   * Asks what `answer` was given on another node.
   *
   * @throws what says that no answer came: the node is away, sealed, does not know the call, or failed
   */
  askNode(node: NodeAddress, kind: string, told: Uint8Array, signal: AbortSignal): Promise<Uint8Array>;
  /** Answers such questions, while the node is unsealed. The newest handler of a kind counts. */
  answer(kind: string, handler: (told: Uint8Array) => Promise<Uint8Array>): void;
}
