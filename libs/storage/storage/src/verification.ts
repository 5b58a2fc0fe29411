/**
 * The data of a Raft member. `damaged`: its disk does not hold what it applied. `differs`: it applied other records
 * than most members. `undecided`: its records are not those of another member, and the members that could not be
 * compared would decide which is right. `unknown`: it could not be checked or compared.
 */
export type StorageIntegrity = 'intact' | 'damaged' | 'differs' | 'undecided' | 'unknown';

/** One member in a `ClusterVerification`. Texts are empty where they do not apply. */
export interface VerifiedServer {
  readonly nodeId: string;
  readonly isLeader: boolean;
  readonly status: StorageIntegrity;
  /** Of the records that it has applied. */
  readonly digest: string;
  /** What is damaged, or why that is unknown. */
  readonly error: string;
  /** Of a damaged member that could tell: the number of its damaged records, and the first of their keys. */
  readonly damaged?: { readonly count: number; readonly keys: readonly string[] } | undefined;
  /** Why it would be unsafe to replace its data with the leader's now. */
  readonly repairRisk: string;
}

/** The result of scrubbing all members, and comparing them at one index. */
export interface ClusterVerification {
  readonly clusterId: string;
  readonly index: number;
  /** `verified` only if every member is intact. */
  readonly status: 'verified' | 'failed' | 'unknown';
  readonly servers: readonly VerifiedServer[];
}
