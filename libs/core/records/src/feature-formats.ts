import { readDataFormat } from './data-format.ts';
import type { ParsingReader } from './mount-view.ts';

/**
 * The first data format of each feature that an older node would drop or misread. A released number never changes.
 * Routes and fields declare `sinceFormat` instead, and engines compare `SystemView.dataFormat` with a constant.
 */
export const FEATURE_FORMATS = {
  /** New tokens and their leases are stored as rows. */
  rows: 3,

  /** A group has members of an ancestor namespace, where an older node would look up its policies. */
  ancestorMembers: 5,
  /** Every node registers its audit chains. */
  auditChains: 5,
  /** The batch token key has versions. */
  batchKeyVersions: 5,
  /** A lease records its batch token. An older node would leave the index entries behind. */
  batchTokenLeases: 5,
  /** A namespace records who created it. */
  namespaceCreators: 5,
  /** Each change of a policy is stored as a revision. */
  policyHistory: 5,
  /** A new namespace gets the default tenant quota. */
  tenantQuotas: 5,
  /** Orphans name their creator, and orphan batch tokens have a record. */
  tokenLineage: 5,
  /** The sessions of the web UI are stored. */
  uiSessions: 5,
  /** A wrapped response counts against the token that created it. */
  wrappingCharges: 5,

  /** Only releases that keep the indexes of secrets' expiry dates current can become active. */
  expiryIndexes: 6,
  /** A watermark replaces the pruned revocations of batch tokens. */
  expiryWatermarks: 6,
  /** The leader checks `X-Coffer-If-Match`. */
  ifMatch: 6,
  /** No release without record checksums can run on the data. */
  recordChecksums: 6,
  /** Outcomes of approval requests are stored. An older node would neither delete them nor authorize their events. */
  requestHistory: 6,

  /** The ETag of a sync destination covers its revision. */
  destinationRevisions: 7,
  /** Leases whose revocation has failed are indexed. */
  failedRevocationIndex: 7,
  /** A group counts the changes of its alias. */
  groupAliasVersions: 7,
  /** Every node writes `REPLACED_KEY` when it replaces the state. */
  replacedStateMark: 7,
  /** A sync association follows a move. An older node would ignore `namedAfter`, and rename the copies. */
  syncMoves: 7,

  /** Every new token records the generations of its user and roles. */
  tokenSources: 8,
  /** An entity that is deleted while disabled leaves a record of that. */
  disabledEntityMarks: 8,
  /** Every node rejects a request whose protections would be ignored. */
  ignoredProtections: 8,
  /** Leases are indexed by the revocations that wait for them. An older node would leave the entries behind. */
  awaitedLeases: 8,
} as const;

/** Whether all nodes and sites support a feature. Ask in the transaction that would write its records. */
export const formatAllows = async (
  reader: Pick<ParsingReader, 'getParsed'>,
  feature: keyof typeof FEATURE_FORMATS,
): Promise<boolean> => (await readDataFormat(reader)) >= FEATURE_FORMATS[feature];
