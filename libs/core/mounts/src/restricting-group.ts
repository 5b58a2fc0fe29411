import type { Identity, MountEntry, PolicyStore } from '@coffer/core-api';

/** See `SystemView.restrictingGroupBeyond`. */
export async function restrictingGroupBeyond(
  { identity, policies }: { readonly identity: Identity; readonly policies: PolicyStore },
  { namespace, accessor }: MountEntry,
  groupAliases: readonly string[],
): Promise<string | undefined> {
  for (const group of await identity.groupsBeyond(namespace, accessor, groupAliases))
    for (const policy of group.policies ?? [])
      if (await policies.isRestricting(group.namespaceId, policy)) return group.name;
  return undefined;
}
