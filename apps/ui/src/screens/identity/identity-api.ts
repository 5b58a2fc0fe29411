import { useQuery } from '@tanstack/react-query';
import type { UseQueryResult } from '@tanstack/react-query';
import { ApiError } from '../../api/api-error.ts';
import { askData } from '../../api/ask.ts';
import type { CallOptions } from '../../api/call.ts';
import { useMayTry } from '../../api/capabilities.ts';
import type { Data, KeyInfo } from '@coffer/api-types';

export type Kind = 'entity' | 'group';
export type Metadata = Readonly<Record<string, string>>;

export interface Named {
  readonly id: string;
  readonly name: string;
}

export type Alias = NonNullable<KeyInfo<'LIST identity/entity/id'>['aliases']>[number] &
  Partial<Pick<Entity['aliases'][number], 'custom_metadata'>>;

/** What entities and groups have in common. */
export type IdentityRecord = Entity | Group;

export type Entity = Data<'GET identity/entity/id/{id}'>;

export type Group = Data<'GET identity/group/id/{id}'>;

export type Membership = Access['groups'][number];

export type Access = Data<'GET identity/group/id/{id}/access'> &
  Pick<Partial<Data<'GET identity/entity/id/{id}/access'>>, 'enrolled_mfa_method_ids'>;

/** The API returns an empty object for a group without an alias. */
export const groupAliases = ({ alias }: Group): readonly Alias[] => (alias.id === undefined ? [] : [alias as Alias]);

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
export const readEntity = (id: string, options?: Pick<CallOptions, 'onEtag'>): Promise<Entity | undefined> =>
  ifExists(askData('GET identity/entity/id/{id}', { id }, options));

/** @throws ApiError */
export const readGroup = (id: string, options?: Pick<CallOptions, 'onEtag'>): Promise<Group | undefined> =>
  ifExists(askData('GET identity/group/id/{id}', { id }, options));

export interface Permitted<T> {
  readonly path: string;
  readonly operation: 'read' | 'list';
  readonly isDenied: boolean;
  readonly query: UseQueryResult<T>;
}

/** A query that is sent only if the token has the capability. Saves in this area refresh all of them. */
export function usePermitted<T>(path: string, operation: 'read' | 'list', read: () => Promise<T>): Permitted<T> {
  const mayTry = useMayTry(path, operation);
  const enabled = mayTry === true;
  // No cache: a form that starts from an old copy would report a conflict.
  const query = useQuery({ queryKey: ['identity', operation, path], queryFn: read, enabled, gcTime: 0 });
  return { path, operation, isDenied: mayTry === false, query };
}

/** `null` once the entity or group is deleted. */
export const useAccess = (kind: Kind, id: string): Permitted<Access | null> =>
  usePermitted(
    `${recordPath(kind, id)}/access`,
    'read',
    async () => (await ifExists(askData(`GET identity/${kind}/id/{id}/access`, { id }))) ?? null,
  );
