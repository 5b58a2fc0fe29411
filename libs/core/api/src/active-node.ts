/** The way of a part of the core to itself on the active node. */
export interface ActiveNode {
  /**
   * Has the active node call what `serve` was given there; on that node itself at once.
   *
   * @param told what the handler gets; nothing if left out
   * @throws RequestError `standby` where no active node is known or can be reached, and for any error of the
   * handler there
   */
  ask(kind: string, signal: AbortSignal, told?: Uint8Array): Promise<void>;
  /** Answers such calls, while the node is unsealed. The newest handler of a kind counts. */
  serve(kind: string, handler: (told: Uint8Array) => Promise<void>): void;
}
