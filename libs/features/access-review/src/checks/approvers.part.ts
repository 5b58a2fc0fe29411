/* Finds the approvals that too few people could give once a person has left. */
import type { ApprovalFactor } from '@coffer/core-api';
import { definePart } from '@coffer/core-define-part';
import type { PartDeps } from '@coffer/core-define-part';
import { namespaceIdOf } from '@coffer/core-records';
import { ROOT_NAMESPACE } from '@coffer/sdk';
import type { EntityView, NamespaceRef } from '@coffer/sdk';
import type { ApproverShortage, Approvers } from './approvers.ts';
import { storedPolicies } from './policy-uses.ts';

type Deps = PartDeps<'policies' | 'identity', 'namespaces'>;
type Group = EntityView['groups'][number];

/** The factors of a namespace's policies, each set of groups and number of approvals once. */
async function factorsIn(deps: Deps, namespace: NamespaceRef): Promise<Iterable<ApprovalFactor>> {
  const factors = new Map<string, ApprovalFactor>();
  for await (const { rules } of storedPolicies(deps, namespace))
    for (const factor of rules.flatMap(({ controlGroup }) => controlGroup?.factors ?? []))
      factors.set(JSON.stringify([factor.groupNames, factor.groupIds, factor.approvals]), factor);
  return factors.values();
}

/** Counts the factor's other approvers, up to the number that it needs. */
async function countOthers(
  { identity }: Deps,
  namespace: NamespaceRef,
  { groupNames, groupIds, approvals }: ApprovalFactor,
  leaverIds: readonly string[],
): Promise<number> {
  const groups = [
    ...groupNames.map((name) => identity.approversIn(namespace, 'group_names', name)),
    ...groupIds.map((id) => identity.approversIn(namespace, 'group_ids', id)),
  ];
  const others = new Set<string>();
  for (const members of groups)
    for await (const id of members) {
      if (!leaverIds.includes(id)) others.add(id);
      if (others.size === approvals) return approvals;
    }
  return others.size;
}

/** The namespaces of these groups, and those above and below them, whose policies can name the groups by ID. */
async function namespacesAround(deps: Deps, groups: readonly Group[]): Promise<Iterable<NamespaceRef>> {
  const tree = deps.namespaces();
  const found = new Map<string, NamespaceRef>();
  for (const id of new Set(groups.map((group) => namespaceIdOf(group.id)))) {
    const home = await tree.byId(id);
    if (!home) continue;
    const related = [ROOT_NAMESPACE, ...(await tree.lineage(deps.barrier, id))];
    for (const namespace of [...related, ...(await Array.fromAsync(tree.below(home)))])
      found.set(namespace.id, namespace);
  }
  return found.values();
}

async function* shortagesWithout(deps: Deps, entities: readonly EntityView[]): AsyncGenerator<ApproverShortage> {
  const leaverIds = entities.map(({ id }) => id);
  const groups = entities.flatMap((entity) => entity.groups);
  for (const namespace of await namespacesAround(deps, groups)) {
    for (const factor of await factorsIn(deps, namespace)) {
      const isAsked = ({ id, name }: Group): boolean =>
        factor.groupIds.includes(id) || (namespaceIdOf(id) === namespace.id && factor.groupNames.includes(name));
      const group = groups.find(isAsked);
      if (!group) continue;
      const remaining = await countOthers(deps, namespace, factor, leaverIds);
      if (remaining < factor.approvals) yield { namespace, groupName: group.name, needed: factor.approvals, remaining };
    }
  }
}

export const approvers = definePart({
  name: 'approvers',
  needs: ['policies', 'identity'],
  uses: ['namespaces'],
  create: (deps): Approvers => ({ shortagesWithout: (entities) => shortagesWithout(deps, entities) }),
});
