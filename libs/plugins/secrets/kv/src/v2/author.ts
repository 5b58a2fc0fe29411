import { clientName } from '@coffer/kernel';
import type { Infer, Request, RequestContext } from '@coffer/sdk';
import { wantsDetails } from '@coffer/sdk';
import type { Author, AuthorOperation, KeyRecord, VersionRecord } from './records.ts';
import type { authorShape } from '../responses.ts';

/** Undefined where nobody asked: an upgrade writes by itself. */
export function authorOf({ caller }: RequestContext, operation: AuthorOperation): Author | undefined {
  if (!caller) return undefined;
  const [actor, name] = [caller.displayName, caller.clientName?.()];
  const author = { actor, client_id: caller.entityId, operation, ...(name && name !== actor && { clientName: name }) };
  return caller.approval ? { ...author, approval: caller.approval } : author;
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
  operation: AuthorOperation | undefined,
): KeyRecord {
  const updatedBy = operation ? authorOf(context, operation) : key.updatedBy;
  return {
    ...key,
    versions,
    updatedMs: context.nowMs,
    updatedBy,
  };
}

/** The client that last wrote, deleted or undeleted a version of a key. */
export function lastAuthorOf({ updatedBy, versions }: KeyRecord): Author | undefined {
  const newest = versions.at(-1);
  return updatedBy ?? newest?.deletedBy ?? newest?.createdBy;
}

/** As a read of metadata shows it. */
export function describeAuthor(author: Author | undefined, request: Request): Infer<typeof authorShape> | null {
  if (!author) return null;
  const { actor, client_id, operation } = author;
  // Only in imported versions: no client wrote them.
  if (operation === 'upgrade') return { actor, operation };
  // An imported version has Vault's client ID, which for a token without an entity is a hash in base64.
  const hasEntity = client_id !== '' && !client_id.endsWith('=');
  const named = wantsDetails(request) && {
    client_name: author.clientName ?? clientName({ displayName: actor, namespace: request.namespace }),
    ...(author.approval && { approved_by: author.approval.approvers, reason: author.approval.reason }),
  };
  return { actor, client_id, ...named, ...(hasEntity ? { entity_id: client_id } : {}), operation };
}

/** A version that a request deletes. @param deletedMs the trusted time, so that no clock correction undeletes it */
export function deletedNow(
  record: VersionRecord,
  context: RequestContext,
  operation: AuthorOperation,
  deletedMs: number,
): VersionRecord {
  const deletedBy = authorOf(context, operation);
  return { ...record, deletedMs, ...(deletedBy ? { deletedBy } : {}) };
}
