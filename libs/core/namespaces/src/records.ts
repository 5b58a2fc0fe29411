import { NAMESPACE_RECORDS, encodeJson, parseFrozen, placeOf } from '@coffer/core-records';
import { DueIndex } from '@coffer/core-scheduler';
import type { QuotaNamespace } from '@coffer/core-api';
import { decodeUtf8 } from '@coffer/kernel';
import { ROOT_NAMESPACE } from '@coffer/sdk';
import type { DataOf, NamespaceRef } from '@coffer/sdk';
import type { namespaceResponse } from './responses.ts';

/** A namespace, as it is stored among those of its parent. */
export interface StoredNamespace extends QuotaNamespace {
  readonly uuid: string;
  readonly customMetadata: Readonly<Record<string, string>>;
  /** SHA-256, in hex, of the key that unlocks it; undefined: it is open. */
  readonly lock?: string;
  /** It is being removed, and serves nobody. */
  readonly ending?: {
    readonly dueMs: number;
    readonly attempts: number;
    /** Why the last attempt failed. */
    readonly error?: string;
  };
}

const PATH = 'core/namespace-path';

/** Those that are being removed, of all namespaces: a node that begins to lead goes on with them. */
export const endings = new DueIndex('core/namespace-endings/');

/** Below this lie the namespaces right below one, by their names. */
export const childrenOf = ({ id }: Pick<NamespaceRef, 'id'>): string => placeOf(id) + NAMESPACE_RECORDS;

/** Names are one segment, whatever they hold. */
export const recordKey = (parent: Pick<NamespaceRef, 'id'>, name: string): string =>
  childrenOf(parent) + encodeURIComponent(name.toWellFormed());

/** Under this a namespace itself knows its path. */
export const pathKey = (id: string): string => placeOf(id) + PATH;

export const encode = (record: StoredNamespace): Uint8Array => encodeJson(record);
export const parseNamespace = (bytes: Uint8Array): StoredNamespace => parseFrozen(bytes) as StoredNamespace;

export const encodePath = (path: string): Uint8Array => new TextEncoder().encode(path);
export const parsePath = (bytes: Uint8Array): string => decodeUtf8(bytes);

/** The last part of a path, without its slash, and the rest, which is the path of the parent. */
export function splitPath(path: string): { readonly parentPath: string; readonly name: string } {
  const at = path.lastIndexOf('/', path.length - 2) + 1;
  return { parentPath: path.slice(0, at), name: path.slice(at, -1) };
}

export const isRoot = ({ id }: NamespaceRef): boolean => id === ROOT_NAMESPACE.id;

/** What the index of those that end says of one: it must be told when nothing else is left of it. */
export const endingName = (parent: NamespaceRef, { id, path }: NamespaceRef): string =>
  `${parent.id}/${id}/${encodeURIComponent(path)}`;

export function endingOf(name: string): {
  readonly parent: Pick<NamespaceRef, 'id'>;
  readonly namespace: NamespaceRef;
} {
  const [parentId = '', id = '', path = ''] = name.split('/');
  return { parent: { id: parentId }, namespace: { id, path: decodeURIComponent(path) } };
}

/** A namespace as the API returns it. */
export function describeNamespace({
  id,
  uuid,
  path: whole,
  customMetadata: metadata,
  lock,
  ending,
}: StoredNamespace): DataOf<typeof namespaceResponse> {
  return {
    custom_metadata: metadata,
    id,
    locked: lock !== undefined,
    path: whole,
    tainted: ending !== undefined,
    uuid,
    ...(ending?.error === undefined ? {} : { deletion_error: ending.error }),
  };
}
