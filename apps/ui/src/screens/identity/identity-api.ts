import { useQuery } from '@tanstack/react-query';
import type { UseQueryResult } from '@tanstack/react-query';
import { ApiError } from '../../api/api-error.ts';
import { askData } from '../../api/ask.ts';
import { useCapabilities } from '../../api/capabilities.ts';

export type Kind = 'entity' | 'group';
export type Metadata = Readonly<Record<string, string>>;

export interface Named {
  readonly id: string;
  readonly name: string;
}

export interface Alias extends Named {
  readonly mount_accessor: string;
  /** Absent for an issuer profile. */
  readonly mount_path?: string;
  readonly mount_type?: string;
  readonly custom_metadata?: Metadata | null;
}

/** What entities and groups have in common. */
export interface IdentityRecord extends Named {
  readonly policies: readonly string[] | null;
  readonly metadata: Metadata | null;
  readonly creation_time: string;
  readonly scim_client_id?: string;
}

export interface Entity extends IdentityRecord {
  readonly aliases: readonly Alias[];
  readonly disabled: boolean;
  readonly group_ids: readonly string[];
  readonly merged_entity_ids: readonly string[] | null;
}

export interface Group extends IdentityRecord {
  readonly type: 'internal' | 'external';
  /** Empty if it has none. */
  readonly alias: Alias | { readonly id?: undefined };
  readonly member_entity_ids: readonly string[] | null;
  readonly member_group_ids: readonly string[] | null;
}

export interface Membership extends Named {
  readonly type: Group['type'];
  readonly scim_client_id?: string;
  readonly direct: boolean;
  /** The subgroups through which it is inherited. */
  readonly via: readonly Named[];
}

export interface Access {
  readonly groups: readonly Membership[];
  readonly policies: readonly {
    readonly name: string;
    readonly sources: readonly (Named & { readonly type: Kind })[];
  }[];
  readonly namespaces?: readonly (Pick<Access, 'groups' | 'policies'> & { readonly namespace_path: string })[];
  readonly enrolled_mfa_method_ids?: readonly string[];
}

declare module '../../api/ask.ts' {
  interface Answers {
    'GET identity/entity/id/{id}/access': { readonly data: Access };
    'GET identity/group/id/{id}/access': { readonly data: Access };
  }
}

export const recordPath = (kind: Kind, id: string): string => `identity/${kind}/id/${id}`;

/** Turns 404 into `undefined`. */
export async function ifExists<T>(read: Promise<T>): Promise<T | undefined> {
  try {
    return await read;
  } catch (error) {
    if (error instanceof ApiError && error.status === 404) return undefined;
    throw error;
  }
}

/** @throws ApiError */
export const readEntity = (id: string): Promise<Entity | undefined> =>
  ifExists(askData('GET identity/entity/id/{id}', { id }) as Promise<Entity>);

/** @throws ApiError */
export const readGroup = (id: string): Promise<Group | undefined> =>
  ifExists(askData('GET identity/group/id/{id}', { id }) as Promise<Group>);

export interface Permitted<T> {
  readonly path: string;
  readonly operation: 'read' | 'list';
  readonly isDenied: boolean;
  readonly query: UseQueryResult<T>;
}

/** A query that is sent only if the token has the capability. Saves in this area refresh all of them. */
export function usePermitted<T>(path: string, operation: 'read' | 'list', read: () => Promise<T>): Permitted<T> {
  const { may, known } = useCapabilities([path]);
  const enabled = may(path, operation);
  // No cache: a form that starts from an old copy would report a conflict.
  const query = useQuery({ queryKey: ['identity', operation, path], queryFn: read, enabled, gcTime: 0 });
  return { path, operation, isDenied: known && !enabled, query };
}

/** `null` once the entity or group is deleted. */
export const useAccess = (kind: Kind, id: string): Permitted<Access | null> =>
  usePermitted(
    `${recordPath(kind, id)}/access`,
    'read',
    async () => (await ifExists(askData(`GET identity/${kind}/id/{id}/access`, { id }))) ?? null,
  );
