import { useQuery } from '@tanstack/react-query';
import type { UseQueryResult } from '@tanstack/react-query';
import { readAccess } from '../api/capabilities.ts';
import { mountsQuery } from '../api/mounts.ts';
import { listDeclared } from '../engines/ask-declared.ts';
import { namesInRules } from '../engines/granted-names.ts';
import { useRules } from '../secrets/granted.ts';
import { findRoles } from './find-roles.ts';
import type { FoundRoles } from './find-roles.ts';

/** The roles that the token can use: in all mounts, or in those of one type or path. */
export function useRoles(only: { readonly type?: string; readonly path?: string } = {}): UseQueryResult<FoundRoles> {
  const { rules, prefix, isPending } = useRules();
  return useQuery({
    queryKey: ['names-in', 'roles', only, rules],
    enabled: !isPending,
    // A row may show a credential that cannot be read again.
    placeholderData: (previous) => previous,
    queryFn: async ({ client, signal }) => {
      const mounts = (await client.fetchQuery(mountsQuery)).filter(
        ({ type, path }) => type === (only.type ?? type) && path === (only.path ?? path),
      );
      const found = await findRoles(mounts, {
        access: (paths) => readAccess(client, paths),
        list: (folder, limit) => listDeclared(folder, signal, { after: '', limit }),
        named: (folders) =>
          !rules || rules.root
            ? ['*']
            : namesInRules(
                rules,
                folders.map((folder) => prefix + folder),
              ),
      });
      return { ...found, isPartial: found.isPartial || !rules };
    },
  });
}
