/** A cluster, as one site of a replication set or by itself. */
export interface SiteRef {
  /** Of the Raft cluster; empty on other storage. */
  readonly id: string;
  /** Its ID in the replication set, if it is in one. */
  readonly name?: string | undefined;
}

/** Another site of the replication set. */
export interface OtherSite extends SiteRef {
  readonly name: string;
  /** Changes each time the site is activated. */
  readonly enrollment: string;
  /** It is a performance secondary, so it has audit entries of its own. */
  readonly isServing?: boolean;
  /** It was replaced as the primary, and may still act as one. */
  readonly isUnfenced?: boolean;
  /** When it last pulled from this node, on the monotonic clock. */
  readonly pulledMs: number | undefined;
}

/** The clusters that hold this state. */
export interface Sites {
  own(): SiteRef;
  /** Whether this site is a DR secondary, which serves no clients and has no active node. */
  isPassive?(): boolean;
  /** On the active node. */
  others(): readonly OtherSite[];
  /** Waits for connected secondaries. @returns a warning for each site that may still honor what was revoked so far */
  confirmRevocations(): Promise<readonly string[]>;
}
