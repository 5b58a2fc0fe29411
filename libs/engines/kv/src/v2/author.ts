import type { DraftContext, RequestContext } from '@coffer/sdk';
import type { Author, VersionRecord } from './records.ts';

/** Undefined where nobody asked: an upgrade writes by itself. */
export function authorOf({ caller }: DraftContext, operation: Author['operation']): Author | undefined {
  return caller && { actor: caller.displayName, client_id: caller.entityId, operation };
}

/** A version that a request deletes. */
export function deletedNow(record: VersionRecord, context: RequestContext): VersionRecord {
  const deletedBy = authorOf(context, 'delete');
  return { ...record, deletedMs: context.nowMs, ...(deletedBy ? { deletedBy } : {}) };
}
