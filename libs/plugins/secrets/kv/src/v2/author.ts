import type { RequestContext } from '@coffer/sdk';
import type { Author, KeyRecord, VersionRecord } from './records.ts';

/** Undefined where nobody asked: an upgrade writes by itself. */
export function authorOf({ caller }: RequestContext, operation: Author['operation']): Author | undefined {
  return caller && { actor: caller.displayName, client_id: caller.entityId, operation };
}

/**
 * A key whose versions a request has deleted, undeleted or destroyed.
 *
 * @param operation undefined keeps the last author, as destroying does in Vault
 */
export function withVersions(
  key: KeyRecord,
  versions: KeyRecord['versions'],
  context: RequestContext,
  operation: Author['operation'] | undefined,
): KeyRecord {
  const updatedBy = operation ? authorOf(context, operation) : key.updatedBy;
  return { ...key, versions, updatedMs: context.nowMs, updatedBy };
}

/** The client that last wrote, deleted or undeleted a version of a key. */
export function lastAuthorOf({ updatedBy, versions }: KeyRecord): Author | undefined {
  const newest = versions.at(-1);
  return updatedBy ?? newest?.deletedBy ?? newest?.createdBy;
}

/** As a read of metadata shows it. */
export function describeAuthor(author: Author | undefined): Readonly<Record<string, unknown>> | null {
  if (!author) return null;
  const { actor, client_id, operation } = author;
  return { actor, client_id, ...(client_id === '' ? {} : { entity_id: client_id }), operation };
}

/** A version that a request deletes. */
export function deletedNow(
  record: VersionRecord,
  context: RequestContext,
  operation: Author['operation'],
): VersionRecord {
  const deletedBy = authorOf(context, operation);
  return { ...record, deletedMs: context.nowMs, ...(deletedBy ? { deletedBy } : {}) };
}
