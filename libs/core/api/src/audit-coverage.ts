/* Which audit logs must exist. Times are in milliseconds since 1970. */
import type { SiteRef } from './sites.ts';

/** Holds the `AuditCoverage`. It is replicated. */
export const AUDIT_COVERAGE_RECORD = 'core/audit-coverage';

/** The entries that one node wrote to one device without a break. */
export interface ChainRecord {
  readonly id: string;
  /** Path of the device. */
  readonly device: string;
  readonly site: SiteRef;
  readonly nodeId: string;
  /** The node's API address: node IDs may repeat across sites. */
  readonly address: string;
  readonly startMs: number;
  /** By then the node had restarted, left the cluster, or been replaced by another site. */
  readonly endMs?: number | undefined;
}

/** A period in which nodes may have served whose chains are not recorded. */
export interface UnrecordedPeriod {
  readonly reason: 'restore' | 'site-left' | 'site-disconnected' | 'site-serving';
  readonly site: SiteRef;
  readonly fromMs: number;
  readonly toMs: number;
}

/** Since when the chains of a device are recorded, and why not earlier. */
export interface DeviceCoverage {
  readonly path: string;
  /** Differs between devices that had the same path. */
  readonly id: string;
  readonly sinceMs: number;
  readonly reason: 'enabled' | 'upgrade' | 'limit';
}

/** A site that has a copy of the state, and so could serve. */
export interface EnrolledSite extends SiteRef {
  readonly enrollment: string;
  readonly sinceMs: number;
  /** It was the primary before, and has not pulled since. */
  readonly isReplaced: boolean;
  readonly isServing?: true;
}

/** The record of who served when. */
export interface AuditCoverage {
  /** The site that serves. */
  readonly site: SiteRef;
  readonly updatedMs: number;
  readonly devices: readonly DeviceCoverage[];
  readonly chains: readonly ChainRecord[];
  readonly otherSites: readonly EnrolledSite[];
  readonly unrecorded: readonly UnrecordedPeriod[];
}

/** How far a chain that is still being written has got. */
export interface ChainHead {
  readonly id: string;
  readonly seq: number;
  /** When that entry was written. */
  readonly timeMs: number;
}
