import { keepPreviousData, useQuery } from '@tanstack/react-query';
import type { UseQueryResult } from '@tanstack/react-query';
import { isGeneratedEntityName } from '@coffer/kernel/printed-name';
import { askList } from '../../api/ask.ts';
import { useCapabilities } from '../../api/capabilities.ts';
import { entityLabel } from '../../words/entity.ts';
import { recordPath } from './identity-api.ts';
import type { Alias, Kind, Named } from './identity-api.ts';
import type { KeyInfo } from '@coffer/api-types';

/** An entity or a group in a list. */
export type Row = Named & Partial<KeyInfo<'LIST identity/entity/id'> & KeyInfo<'LIST identity/group/id'>>;

/** All entities or groups, or those that are members of a group. */
export interface Source {
  readonly kind: Kind;
  readonly groupId?: string;
}

interface Query {
  readonly search?: string;
  readonly after?: string;
  readonly limit?: number;
  readonly ids?: readonly string[];
}

export const labelOf = ({ name, aliases }: Pick<Row, 'name' | 'aliases'>): string =>
  entityLabel(
    name,
    aliases?.map((alias) => alias.name),
  );

export const mountOf = (alias: Alias): string => alias.mount_path ?? alias.mount_accessor;
export const aliasText = (alias: Alias): string => `${alias.name} (${mountOf(alias)})`;

/** More IDs would make the URL too long. */
export const NAMES_MAX = 100;

export const PLURAL = { entity: 'entities', group: 'groups' } as const;
const MEMBERS = { entity: 'members', group: 'subgroups' } as const;

export const listPath = ({ kind, groupId }: Source): string =>
  groupId === undefined ? recordPath(kind, '') : `${recordPath('group', groupId)}/${MEMBERS[kind]}/`;

async function listRows({ kind, groupId }: Source, query: Query, signal: AbortSignal): Promise<readonly Row[]> {
  const fields = { ...query, sort: 'name', detailed: true } as const;
  const { keys = [], key_info: info = {} } = await (groupId === undefined
    ? askList(`LIST identity/${kind}/id`, fields, { signal })
    : askList(`LIST identity/group/id/{id}/${MEMBERS[kind]}`, { ...fields, id: groupId }, { signal }));
  return keys.map((id) => ({ id, name: id, ...info[id] }));
}

/** One request, sorted by name. The previous rows stay while it runs. */
export function useRows(source: Source, query: Query, enabled = true): UseQueryResult<readonly Row[]> {
  const path = listPath(source);
  const { may } = useCapabilities([path]);
  return useQuery({
    queryKey: ['identity', 'rows', path, query],
    queryFn: ({ signal }) => listRows(source, query, signal),
    enabled: enabled && may(path, 'list'),
    placeholderData: keepPreviousData,
    gcTime: 0,
  });
}

/** Looks up the first `NAMES_MAX` IDs in one request. @returns the label of an ID, or the ID if it has none */
export function useNames(kind: Kind, ids: readonly string[]): (id: string) => string {
  const { data = [] } = useRows({ kind }, { ids: [...new Set(ids)].slice(0, NAMES_MAX) }, ids.length > 0);
  return (id) => labelOf(data.find((row) => row.id === id) ?? { name: id });
}

/** The name of a report's client. An entity whose name a login generated gets its aliases, if they may be listed. */
export function useClientName(
  client: { readonly name: string; readonly entity_id: string } | undefined,
): string | undefined {
  const isGenerated = client !== undefined && isGeneratedEntityName(client.name.replace(/^entity\//, ''));
  const { data } = useRows({ kind: 'entity' }, { ids: isGenerated ? [client.entity_id] : [] }, isGenerated);
  const row = data?.find(({ id }) => id === client?.entity_id);
  return row ? labelOf(row) : client?.name;
}
