import { useMemo } from 'react';
import { useQuery } from '@tanstack/react-query';
import { useNavigate } from '@tanstack/react-router';
import { qualifiedName } from '@coffer/kernel/printed-name';
import { isGranted } from '../api/capabilities.ts';
import { namesDeclared } from '../engines/ask-declared.ts';
import { useAllMounts } from '../engines/use-api-document.ts';
import { useSettled } from '../parts/use-settled.ts';
import { aliasText, labelOf, useRows } from '../screens/identity/search-api.ts';
import { longestWord } from '../secrets/grid.ts';
import type { Choice } from './ranked.ts';

const MATCHES_MAX = 5;

/** The entities, groups and userpass users that match a search, as far as the token may list them. */
export function useIdentityChoices(query: string): readonly Choice[] {
  const navigate = useNavigate();
  const qualified = qualifiedName(query.trim());
  const search = useSettled(qualified === query.trim() ? longestWord(query) : qualified);
  const { data: entities } = useRows({ kind: 'entity' }, { search, limit: MATCHES_MAX }, search !== '');
  const { data: groups } = useRows({ kind: 'group' }, { search, limit: MATCHES_MAX }, search !== '');
  const { data: mounts = [] } = useAllMounts();
  const userpass = mounts.filter(({ type }) => type === 'userpass').map(({ path }) => path);
  const { data: users } = useQuery({
    queryKey: ['names-in', userpass],
    enabled: search !== '',
    queryFn: ({ client, signal }) =>
      Promise.all(
        userpass.map(async (mount) => {
          const folder = `${mount}users/`;
          const names = (await isGranted(client, 'list', folder)) ? await namesDeclared(folder, signal) : [];
          return names.map((name) => ({ mount, name }));
        }),
      ),
  });
  return useMemo(
    () => [
      ...(entities ?? []).map((row) => ({
        group: 'Entities',
        name: labelOf(row),
        printedNames: [`entity/${row.name}`, row.id, ...(row.aliases ?? []).map(aliasText)],
        run: () => navigate({ to: '/identity', search: { entity: row.id } }),
      })),
      ...(groups ?? []).map(({ id, name }) => ({
        group: 'Groups',
        name,
        printedNames: [`group/${name}`],
        run: () => navigate({ to: '/identity', search: { group: id } }),
      })),
      ...(users ?? []).flat().map(({ mount, name }) => ({
        group: `Users of ${mount}`,
        name,
        printedNames: [`${name} (${mount})`],
        run: () => navigate({ to: '/configure/$', params: { _splat: mount }, search: { kind: 'users/', name } }),
      })),
    ],
    [entities, groups, users, navigate],
  );
}
